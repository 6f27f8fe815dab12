// CallRouter: a plain command waits while a transaction (node/txn/) holds a conflicting lock.

#include <algorithm>

#include "base/key_slot.h"
#include "command/session/session.h"
#include "node/coordinator/txn_coordinator.h"
#include "node/driver_bug.h"
#include "node/groups/call_router.h"
#include "node/leases/key_leases.h"
#include "node/wire/call_keys.h"
#include "node/wire/txn_times.h"

namespace torc::cluster {
namespace {

void KeepOldest(std::optional<MonoUs>* oldest, std::optional<MonoUs> other) {
  if (other.has_value()) *oldest = std::min(oldest->value_or(*other), *other);
}

}  // namespace

std::optional<MonoUs> CallRouter::LockedSince(const Command& command, Argv argv, int slot,
                                              Touches touches) {
  if (IsPlanted(DriverBug::kPlainIgnoresLocks)) return std::nullopt;
  LockSet needed;
  std::optional<MonoUs> since;
  const bool is_script = RunsScript(command) && touches == Touches::kWhatItMay;
  if (command.Flushes() || (is_script && slot == kNoSlot) || ReadsByPattern(command, argv)) {
    needed.AddWhole(LockMode::kExclusive);
    state_->ForEachHeld([&](ShardState& shard) {
      for (const PartitionId partition : shard.locks.Partitions()) {
        KeepOldest(&since, shard.locks.BlockedSince(partition, needed));
      }
    });
    if (since.has_value()) KeyLeases::Suspend(*state_);
    return since;
  }
  if (slot == kNoSlot) return std::nullopt;
  const PartitionId partition = state_->PartitionOfSlot(slot);
  if (!state_->Holds(partition) || !state_->Of(partition).locks.Has(partition)) return std::nullopt;
  if (command.reads_one_key && !command.Has(kMayReplicate) &&
      !state_->Of(partition).locks.has_transactions())
    return std::nullopt;
  // A script may touch any key of its partition.
  if (is_script) needed.AddWhole(LockMode::kExclusive);
  for (const CallKey& key : KeysOfCall(command, DbIndex(0), argv)) {
    needed.Add(state_->keyspace().HashOf(key.text), key.mode);
  }
  return state_->Of(partition).locks.BlockedSince(partition, needed);
}

std::optional<Route> CallRouter::JudgeLocks(const Session& session, const Command& command,
                                            Argv argv) {
  // A call without a slot has asked for that lock before anything else.
  if (session.slot != kNoSlot) {
    if (const auto route = calls_->coordinator().AwaitMetadataLock(session, command, argv))
      return route;
  }
  bool has_locks = false;
  state_->ForEachHeld([&](const ShardState& shard) { has_locks |= !shard.locks.empty(); });
  if (!has_locks) return std::nullopt;
  std::optional<MonoUs> since;
  if (session.transaction == nullptr) {
    // A trial that meets a lock on another key is taken back.
    since = LockedSince(
        command, argv, session.slot,
        IsTriedAtLeader(session, command) ? Touches::kOnlyItsKeys : Touches::kWhatItMay);
  } else if (command.Has(kRunsQueue)) {
    std::vector<std::string_view> views;
    for (size_t i = 0; i < session.transaction->size(); ++i) {
      KeepOldest(&since, LockedSince(session.transaction->command(i),
                                     session.transaction->Args(i, &views), session.slot));
    }
    // A committed transaction may be about to change a key that the client watches.
    for (const auto& [table, watch] : session.watches) {
      const std::string_view exists[] = {"EXISTS", watch.record->key};
      KeepOldest(&since, LockedSince(*state_->parts.commands->FindOwn("exists"), exists,
                                     KeySlot(watch.record->key).value()));
    }
  }
  if (!since.has_value()) return std::nullopt;
  // The lock may be held for as long as another partition is down. Other clients' commands must not
  // queue up behind this one, so it goes back to its client's node or shard, and is sent again.
  const bool holds_up_others = session.forward_round != 0 || session.visiting;
  const bool is_stuck = state_->now() >= *since + kLockIsStuckUs;
  if (!is_stuck || session.slot == kNoSlot || (!holds_up_others && !session.standalone)) {
    return Route::Parked(WaitCause::kLock);
  }
  NoteRefused(session);
  return SendBack();
}

// A shard that is borrowed now may have refused the commands that were sent to it.
bool CallRouter::IsRoundRefused(const Session& link, PartitionId partition) const {
  return refused_.Has(link) ||
         (state_->Holds(partition) && peers_.Of(partition).refused_.Has(link));
}

void CallRouter::NoteRefused(const Session& session) {
  if (session.visit_round == Session::kLeasedReadRound) return;
  const bool is_forwarded =
      state_->parts.forwards || (session.id.value() & kStandaloneClientBit) != 0;
  if (session.forward_round != 0 || (session.visiting && is_forwarded)) refused_.Note(session);
}

bool CallRouter::AwaitsLock(const Command& command, Argv argv) {
  int slot = kNoSlot;
  if (!SlotOfCall(command, argv, {}, &slot, state_->by_partition())) return false;
  const std::optional<MonoUs> since = LockedSince(command, argv, slot);
  return since.has_value() && state_->now() < *since + kLockIsStuckUs;
}

bool CallRouter::StaysInPartition(const Session& script, const Command& command, Argv argv) {
  return calls_->coordinator().RunsAtLeader(command, argv) &&
         RefusalWithin(state_->by_partition(), script, command, argv).empty() &&
         !LockedSince(command, argv, script.script_caller->slot).has_value();
}

bool CallRouter::IsLocked(const Command& command, Argv argv) {
  int slot = kNoSlot;
  return SlotOfCall(command, argv, {}, &slot, state_->by_partition()) &&
         LockedSince(command, argv, slot).has_value();
}

}  // namespace torc::cluster
