// The dispatcher's part in long commands: one lets others run in its middle (yielder.h), and
// what would disturb it stands back.

#include <algorithm>
#include <string_view>
#include <utility>
#include <vector>

#include "command/blocking.h"
#include "command/cluster/cluster_interface.h"
#include "command/dispatcher.h"
#include "command/key_extraction.h"
#include "command/yielder.h"

namespace torc {
namespace {

// Without its keys in sight, what a command may do to all of them.
bool TouchesAnything(const Command& command) {
  if (command.spec.group == Group::kScripting) return true;
  if (command.full_name == "shutdown" || command.own_name() == "debug") return true;
  const bool names_keys = command.spec.keys[0].begin != KeySpec::Begin::kNone;
  return command.Has(kWrite) && (!names_keys || command.Has(kAllPartitions));
}

// Elements, or what bytes of a string count for in their place.
uint64_t LengthOf(const Keyspace& owner, const Entry& entry) {
  constexpr size_t kBytesPerElement = 64;
  const TypeOps& type = owner.ops(entry);
  if (entry.type() != ValueType::kString) return type.length(entry);
  return type.outside_bytes(entry) / kBytesPerElement;
}

}  // namespace

bool Dispatcher::MustStandBack(const Session& session, const Command& command, Argv argv) const {
  if (session.internal) return false;
  if (command.Has(kRunsQueue) && session.transaction != nullptr) {
    std::vector<std::string_view> args;
    for (size_t i = 0; i < session.transaction->size(); ++i) {
      const Command& queued = session.transaction->command(i);
      if (MustStandBack(session, queued, session.transaction->Args(i, &args))) return true;
    }
    return false;
  }
  if (TouchesAnything(command)) return true;
  if (command.spec.keys[0].begin == KeySpec::Begin::kNone) return false;
  const auto keys = KeysOf(command, argv);
  if (!keys) return false;  // it will answer an error
  for (const KeyArgument& key : *keys) {
    const KeyRef ref = services_->keyspace->Ref(argv[key.position]);
    const bool reads = (key.use & kKeyReadOnly) != 0 && !command.Has(kMayReplicate);
    if (!reads && services_->process->dataset->Owner(ref.partition).locks().IsLocked(ref.hash))
      return true;
  }
  return IsLong(session, command, argv);
}

bool Dispatcher::IsLong(const Session& session, const Command& command, Argv argv) const {
  if (!command.Has(kMayYield)) return false;
  const auto keys = KeysOf(command, argv);
  if (!keys) return false;
  uint64_t length = 0;
  for (const KeyArgument& key : *keys) {
    const KeyRef ref = services_->keyspace->Ref(argv[key.position]);
    const Keyspace& owner = services_->process->dataset->Owner(ref.partition);
    if (const Keyspace::Found found = PeekInMemory(owner, session.db, ref)) {
      length += LengthOf(owner, *found.entry);
    }
  }
  if (command.spec.work != nullptr) length = command.spec.work(argv, length);
  return length > ElementsOfSlice(services_->process->options->long_command_slice_us);
}

int64_t Dispatcher::LetOthersRun(CommandContext& context, const LockedKeys& locked,
                                 std::span<Keyspace* const> owners) {
  // What the command has noted so far (a miss, say) is told behind it.
  ChangeRecord own = std::exchange(changes_, {});
  const int64_t begin_ns = services_->process->clock->MonoNs();
  const bool has_unit = std::exchange(has_stamped_unit_, false);
  if (has_unit) services_->feed->EndUnit();
  yielding_ = true;
  for (Keyspace* shard : owners) shard->locks().Lock(&locked);
  services_->busy_host->Yield();
  for (Keyspace* shard : owners) shard->locks().Unlock(&locked);
  yielding_ = false;
  if (has_unit) services_->feed->BeginUnit();
  has_stamped_unit_ = has_unit;
  // With several shards who waits is served with all of them borrowed, when the command is done.
  if (services_->router == nullptr) MakeUnservedReady();
  changes_ = std::move(own);
  const int64_t end_ns = services_->process->clock->MonoNs();
  context.NoteYielded(end_ns - begin_ns);
  return end_ns;
}

void Dispatcher::MakeUnservedReady() {
  for (const BlockingTable::Key& key : std::exchange(not_served_, {})) {
    services_->process->blocking->MakeReady(key.first, key.second);
  }
}

void Dispatcher::ServeUnserved() {
  MakeUnservedReady();
  ServeReady();
}

bool Dispatcher::MayServe(const Session& waiting) const {
  const BlockedCommand& blocked = *waiting.blocked;
  const std::vector<std::string_view> argv(blocked.args.begin(), blocked.args.end());
  if (services_->cluster != nullptr && services_->cluster->IsLocked(*blocked.command, argv)) {
    return false;
  }
  return !services_->keyspace->locks().keys_are_locked() ||
         !MustStandBack(waiting, *blocked.command, argv);
}

}  // namespace torc
