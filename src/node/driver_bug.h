#pragma once

// Bugs that can be planted in the driver on purpose, to show that the simulator and
// redis-tests/cluster/faults.py find them; cluster/planted_bug.h has those of the protocol. They exist
// only in sim_driver_planted and torc-server-planted, which take one from the environment
// (TORC_DRIVER_BUG); otherwise IsPlanted is constant false and the compiler drops every branch. Not for
// headers: only this room is compiled for that server.

#include <cstdint>
#include <optional>
#include <vector>

#include "cluster/planted_bug.h"
#include "cluster/raft/replica_storage.h"

namespace torc::cluster {

enum class DriverBug : uint8_t {
  kNone,
  kReplyBeforeCommit,  // a write is acknowledged before the group has agreed
  kReadNotHeld,        // a read's reply leaves at once, whatever it may have seen
  kUndoSkipped,        // a deposed primary keeps the changes that were given up
  kLogHeldBack,        // entries count as kept while they wait in the process to be written
  kReplayedTwice,      // a node that starts does twice what its log has
  // --- Transactions (txn/README.md)
  kLocksIgnored,         // a lock is granted although another transaction has it
  kPlainIgnoresLocks,    // a plain command does not wait for a lock
  kReadsNotConfirmed,    // a transaction that only reads does not ask whether it has kept its locks
  kPrepareWithoutLocks,  // a secondary that has lost the locks says yes
  kPrepareNotHeld,       // it says yes before its intent is committed
  kCommitNotHeld,        // the primary tells the secondaries before its decision is committed
  kIntentNotRestored,    // a new leader forgets the intents in its partition
  kIntentNotLocked,      // it does not lock their keys
  kDecisionNotRestored,  // it forgets the decisions
  kIntentExpires,        // a secondary gives an intent up when the coordinator is silent
  kAbortWhileLocked,     // the primary says "aborted" of a transaction that can still commit
  kDoubtTakenForAbort,   // the coordinator runs it again when the primary's leader was deposed
  kForgottenEarly,       // the primary forgets its decision before the coordinator has heard it
  kAppliedNotHeld,       // a secondary says "applied" before that is committed
  kChangedWatchHanded,   // a leader hands over a watch whose key has changed
  // --- Elections
  kInheritedTailApplied,  // a new leader applies entries of an earlier one before they are committed
  // --- Forwarding
  kReceiptsNotRestored,  // a new leader forgets which forwarded writes have run
  // --- Faults that operators have met
  kReadyWithoutCopies,   // a node says that it is ready as soon as it runs
  kDamagedLogVotes,      // a node whose log is cut votes as if it were whole
  kGroupPlaceNotCopied,  // what XREADGROUP NOACK has delivered does not reach the copies
  // --- Transactions again
  kPreparedBeforePrimary,  // the secondary of two prepares before the primary has its locks
  // --- The driver's part of Raft
  kIncarnationKept,        // a node that has lost its log claims to be who it was
  kAppliedAgainAfterUndo,  // a deposed leader applies its log again from the last checkpoint
  kServesBeforeOwnTerm,    // a new leader serves before it has committed an entry of its term
  kLeaseNeverLapses,       // a shard trusts a lease until the consensus thread revokes it
  kDoubtTakenForSuccess,   // a deposed leader acknowledges the writes that wait
};

#ifdef TORC_PLANTED_DRIVER_BUGS
bool IsPlanted(DriverBug bug);
// Of a simulator whose core is compiled for them: 100 + the number of a PlantedBug.
PlantedBugs PlantedInProtocol();
// What goes to the log now, in place of `writes`. `node` and `started_at` name the process.
const std::vector<Write>& WithPlantedDelay(const std::vector<Write>& writes, NodeId node,
                                           std::optional<MonoUs> started_at, MonoUs now);
#else
constexpr bool IsPlanted(DriverBug /*bug*/) {
  return false;
}
constexpr PlantedBugs PlantedInProtocol() {
  return {};
}
inline const std::vector<Write>& WithPlantedDelay(const std::vector<Write>& writes, NodeId /*node*/,
                                                  std::optional<MonoUs> /*started_at*/,
                                                  MonoUs /*now*/) {
  return writes;
}
#endif

}  // namespace torc::cluster
