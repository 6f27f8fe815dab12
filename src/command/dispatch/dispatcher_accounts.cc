// Dispatcher: what a call leaves in SLOWLOG, COMMANDLOG, LATENCY, HOTKEYS and the figures of its slot.

#include <algorithm>

#include "base/hash.h"
#include "base/key_slot.h"
#include "command/dispatch/dispatcher_run.h"
#include "command/observers/client_line.h"
#include "command/observers/process_totals.h"
#include "command/spec/key_extraction.h"
#include "command/stats/latency_monitor.h"

namespace torc {
namespace {

void NoteLatency(const Services& services, const CommandContext& context, int64_t duration_ns) {
  if (services.process->latency == nullptr) return;
  const char* const event = context.command.Has(kFast) ? "fast-command" : "command";
  OnFirstShard(services, [latency = services.process->latency, event, ms = duration_ns / kNsPerMs,
                          at_s = context.now.value() / 1000] { latency->Note(event, ms, at_s); });
}

void NoteIn(CommandLog* Services::*log, const Services& services, const CommandContext& context,
            int64_t amount) {
  if (!(services.*log)->Wants(amount) || context.command.Has(kSkipSlowlog)) return;
  Session& session = context.session;
  if (session.script_caller != nullptr) return;  // the script itself is there
  if (session.visiting) {
    session.noted.emplace_back(log, amount);
    return;
  }
  (services.*log)
      ->Add(context.argv, context.redacted_args(), services.process->clock->EventUs(), amount,
            PeerAddressOf(services, session), session.name);
}

void NoteDuration(const Services& services, const CommandContext& context, int64_t duration_ns) {
  if (duration_ns >= kNsPerMs) NoteLatency(services, context, duration_ns);
  NoteIn(&Services::slowlog, services, context, duration_ns / 1000);
}

size_t WireBytes(Argv argv) {
  constexpr size_t kFrameBytes = 6;  // "$5\r\n" and "\r\n"
  size_t bytes = 4;
  for (const std::string_view arg : argv) bytes += arg.size() + kFrameBytes;
  return bytes;
}

void NoteHotKeys(const Services& services, const CommandContext& context,
                 const HotKeys::Cost& cost) {
  HotKeys& own = *services.stats->hot_keys;
  if (!own.Counts(context.command, context.argv, cost, context.now)) return;
  const auto keys = KeysOf(context.command, context.argv);
  if (!keys) return;
  for (const KeyArgument& key : *keys) {
    if ((key.use & kKeyNotKey) != 0) continue;
    const KeyRef ref = context.Key(context.argv[key.position]);
    // Not by the context's services: they may show a copy, and know no other shard.
    const Keyspace& owner = services.process->dataset->Owner(ref.partition);
    // A command that has run on several nodes is noted by its client's shard, which borrows no other.
    const bool is_held = services.Holds(owner);
    HotKeys* const there =
        is_held ? services.process->shards[owner.shard_index()]->stats->hot_keys.get() : &own;
    if (there == nullptr) continue;
    const uint64_t hash = HashBytes(ref.text, context.session.db.value());
    there->NoteKey(hash, ref.text,
                   {cost.cpu_ns / keys->size() + 1, cost.net_bytes / keys->size() + 1});
    if (!own.settings().size || !is_held || !context.command.Has(kWrite)) continue;
    const Keyspace& written = context.Owner(ref);
    const Keyspace::Found found = PeekInMemory(written, context.session.db, ref);
    there->NoteSize(hash, ref.text, found ? written.usage().EntryBytes(*found.entry) : 0);
  }
}

// A script counts as a whole, a transaction command by command.
void NoteSlot(SlotFigures* slots, const CommandContext& context, uint64_t cpu_ns,
              size_t reply_bytes) {
  if (context.session.script_caller != nullptr || context.command.Has(kRunsQueue)) return;
  const auto keys = KeysOf(context.command, context.argv);
  if (!keys || keys->empty()) return;
  // A cluster's command has all its keys in one slot.
  SlotFigures::Slot& slot = slots->Of(KeySlot(context.argv[keys->front().position]).value());
  slot.cpu_ns += cpu_ns;
  slot.bytes_in += WireBytes(context.argv);
  slot.bytes_out += reply_bytes;
}

}  // namespace

[[gnu::noinline]] void Dispatcher::NoteNotable(const CommandContext& context, int64_t duration_ns,
                                               size_t reply_bytes) const {
  const Services& services = *services_;
  NoteDuration(services, context, duration_ns);
  NoteIn(&Services::large_requests, services, context,
         static_cast<int64_t>(ArgumentBytes(context.argv)));
  NoteIn(&Services::large_replies, services, context, static_cast<int64_t>(reply_bytes));
  const auto cpu_ns = static_cast<uint64_t>(std::max<int64_t>(duration_ns, 0));
  if (services.stats->hot_keys)
    NoteHotKeys(services, context, {cpu_ns, WireBytes(context.argv) + reply_bytes});
  if (services.stats->slots) NoteSlot(services.stats->slots.get(), context, cpu_ns, reply_bytes);
}

void Dispatcher::AccountWaited(const CommandContext& context, int64_t duration_ns) {
  CountCall(*services_->stats, context, duration_ns);
  NoteDuration(*services_, context, duration_ns);
}

}  // namespace torc
