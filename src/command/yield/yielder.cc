#include "command/yield/yielder.h"

#include <algorithm>
#include <limits>
#include <vector>

#include "base/ids.h"
#include "base/text.h"
#include "command/dispatch/dispatcher.h"
#include "command/long_calls.h"
#include "command/spec/key_extraction.h"

namespace torc {
namespace {

constexpr int64_t kNever = std::numeric_limits<int64_t>::max();
// So much work between two looks at the clock, at most and for each microsecond of the slice.
constexpr int64_t kUnitsMax = 500;

bool MayYield(const CommandContext& context) {
  const Services& services = context.services;
  return services.busy_host != nullptr && services.process->options->long_command_slice_us > 0 &&
         context.may_block() && context.session.blocked == nullptr &&
         !services.dispatcher->yielding() && !services.process->gate.ending &&
         services.busy_host->may_yield();
}

}  // namespace

uint64_t WorkOfPicks(Argv argv, uint64_t element_count) {
  constexpr uint64_t kCountMax = uint64_t{1} << 40;
  const int64_t count = argv.size() > 2 ? ParseInt64(argv[2]).value_or(0) : 0;
  // Without repetitions each comes once.
  if (count >= 0) return kElementsOfPick * std::min(static_cast<uint64_t>(count), element_count);
  return element_count == 0 ? 0
                            : kElementsOfPick * std::min(-static_cast<uint64_t>(count), kCountMax);
}

Yielder::Yielder(CommandContext& context) : context_(&context), may_yield_(MayYield(context)) {
  left_ = may_yield_
              ? std::min(kUnitsMax,
                         context.services.process->options->long_command_slice_us * kUnitsPerUs)
              : kNever;
}

bool Yielder::IsLong(uint64_t element_count) const {
  return may_yield_ &&
         element_count >
             ElementsOfSlice(context_->services.process->options->long_command_slice_us);
}

int64_t Yielder::Rest() {
  const Services& services = context_->services;
  const int64_t slice_us = services.process->options->long_command_slice_us;
  if (!may_yield_ || slice_us == 0) return kNever;
  const int64_t now_ns = services.process->clock->MonoNs();
  if (since_ns_ == 0) since_ns_ = services.dispatcher->command_began_ns();
  const int64_t slice_ns = slice_us * kNsPerUs;
  if (now_ns - since_ns_ >= std::clamp(round_ns_, slice_ns, 2 * slice_ns)) {
    if (services.process->gate.ending || services.busy_host->stop_requested()) return kNever;
    if (!locked_) ChooseKeys();
    since_ns_ = services.dispatcher->LetOthersRun(*context_, *locked_, owners_);
    round_ns_ = since_ns_ - now_ns;
  }
  return std::min(kUnitsMax, slice_us * kUnitsPerUs);
}

void Yielder::ChooseKeys() {
  const auto keys = KeysOf(context_->command, context_->argv);
  std::vector<uint64_t> hashes;
  // The command's own shard knows that it yields in any case.
  owners_ = {context_->services.keyspace};
  if (keys) {
    for (const KeyArgument& key : *keys) {
      const KeyRef ref = context_->Key(context_->argv[key.position]);
      hashes.push_back(ref.hash);
      owners_.push_back(&context_->Owner(ref));
    }
  }
  const bool everything = locks_everything_ || !keys;
  if (everything) owners_ = context_->AllKeyspaces();
  std::sort(owners_.begin(), owners_.end());
  owners_.erase(std::unique(owners_.begin(), owners_.end()), owners_.end());
  locked_.emplace(std::move(hashes));
  if (everything) locked_->LockEverything();
}

}  // namespace torc
