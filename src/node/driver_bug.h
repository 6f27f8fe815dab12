#pragma once

// Bugs that can be planted in the driver on purpose, to show that the simulator and
// redis-tests/cluster/faults.py find them; cluster/planted_bug.h has those of the protocol. They
// exist only in sim_driver_planted and torc-server-planted, which read the bug from
// TORC_DRIVER_BUG; otherwise IsPlanted is constant false and the compiler drops every branch. Do
// not use this in headers: only this room is recompiled for that server.

#include <cstdint>
#include <vector>

#include "cluster/planted_bug.h"
#include "cluster/raft/replica_storage.h"

namespace torc::cluster {

enum class DriverBug : uint8_t {
  kNone,
  kReplyBeforeCommit,  // a write is acknowledged before it is committed
  kReadNotHeld,        // a read's reply is sent at once, even if it saw uncommitted writes
  kUndoSkipped,        // a deposed leader does not undo its discarded writes
  kLogHeldBack,        // entries count as durable while they are still buffered in the process
  kReplayedTwice,      // a starting node applies its log twice
  // --- Transactions (txn/README.md)
  kLocksIgnored,         // a lock is granted although another transaction has it
  kPlainIgnoresLocks,    // a plain command does not wait for a lock
  kReadsNotConfirmed,    // a read-only transaction does not confirm that it still has its locks
  kPrepareWithoutLocks,  // a secondary that has lost its locks votes yes
  kPrepareNotHeld,       // a secondary votes yes before its intent is committed
  kCommitNotHeld,        // the primary tells the secondaries before its decision is committed
  kIntentNotRestored,    // a new leader forgets the intents in its partition
  kIntentNotLocked,      // a new leader does not lock the keys of those intents
  kDecisionNotRestored,  // a new leader forgets the decisions
  kIntentExpires,        // a secondary drops an intent when the coordinator is silent
  kAbortWhileLocked,     // the primary reports "aborted" for a transaction that can still commit
  kDoubtTakenForAbort,   // the coordinator retries a transaction whose primary lost its leader
  kForgottenEarly,       // the primary forgets its decision before the coordinator has heard it
  kAppliedNotHeld,       // a secondary reports "applied" before that is committed
  kChangedWatchHanded,   // a leader hands over a watch whose key has changed
  // --- Elections
  kInheritedTailApplied,  // a new leader applies uncommitted entries of an earlier term
  // --- Forwarding
  kReceiptsNotRestored,  // a new leader forgets which forwarded writes have run
  // --- Faults that operators have met
  kReadyWithoutCopies,   // a node reports ready as soon as it starts
  kDamagedLogVotes,      // a node with a truncated log votes as if the log were complete
  kGroupPlaceNotCopied,  // what XREADGROUP NOACK has delivered does not reach the copies
  // --- Transactions again
  kPreparedBeforePrimary,  // with two partitions, the secondary prepares before the primary locks
  // --- The driver's part of Raft
  kIncarnationKept,        // a node that has lost its log keeps its incarnation
  kAppliedAgainAfterUndo,  // a deposed leader applies its log again from the last checkpoint
  kServesBeforeOwnTerm,    // a new leader serves before it has committed an entry of its term
  kLeaseNeverLapses,       // a shard trusts a lease until the consensus thread revokes it
  kDoubtTakenForSuccess,   // a deposed leader acknowledges its pending writes
  kKeyLeaseNotRecalled,    // a write to a hot key does not wait for its readers
  kKeyLeaseOutlastsLead,   // a hot key's lease is longer than its leader's
  kKeyLeaseHandedOver,     // a leader hands over while a hot key is leased
  // --- Reads without locks (reads/README.md)
  kCopyLeaseNeverLapses,  // a holder trusts its lease until the driver revokes it
  kUnappliedKeyRead,      // a holder answers for a key that an entry in its log changes
  kIntentUnseenAtCopy,    // a holder answers for a key that an intent changes
  kLockUnseenByRead,      // a read of several keys ignores the leader's locks
  kChangeLeavesNoAge,     // a leader tells a key's age as if it had not changed
  kReadLocksGivenUp,      // a transaction that writes gives up its read locks when it prepares
  kReadLocksNotRestored,  // a new leader forgets the read locks of intents
  // --- Batches (coordinator/write_queues.h)
  kBatchInterleaved,  // a write begins before the one ahead of it has asked its last steps
  // --- Transactions beside reads at copies
  kUncommittedReadAnswered,  // one that only reads gives up its locks before what it saw is committed
  // --- A full cache
  kSnapshotTakenForBurst,     // a snapshot that stalls counts as writes in flight
  kUnseenEvictionAskedAgain,  // a node whose copies lag asks for the same room again and again
  // --- Indexes
  kIndexFromCheckpoint,  // the copies' catalog gets the indexes of a checkpoint
};

#ifdef TORC_PLANTED_DRIVER_BUGS
bool IsPlanted(DriverBug bug);
// The bug planted in the protocol: TORC_DRIVER_BUG is 100 + the number of a PlantedBug. Only for a
// simulator whose protocol core is compiled with such bugs.
PlantedBugs PlantedInProtocol();
// Returns what to write to the log now, instead of `writes`. `node` and `started_at` identify the
// process.
const std::vector<Write>& WithPlantedDelay(const std::vector<Write>& writes, NodeId node,
                                           MonoUs started_at, MonoUs now);
#else
constexpr bool IsPlanted(DriverBug /*bug*/) {
  return false;
}
constexpr PlantedBugs PlantedInProtocol() {
  return {};
}
inline const std::vector<Write>& WithPlantedDelay(const std::vector<Write>& writes, NodeId /*node*/,
                                                  MonoUs /*started_at*/, MonoUs /*now*/) {
  return writes;
}
#endif

}  // namespace torc::cluster
