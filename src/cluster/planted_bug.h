#pragma once

// Protocol bugs that can be planted on purpose, to show that the simulator finds them. They exist
// only in a build with TORC_PLANTED_BUGS (a test variant); otherwise Has() is
// constant false and the compiler drops every branch. Each name says what goes wrong, not what is
// right.

#include <cstdint>

namespace torc::cluster {

enum class PlantedBug : uint8_t {
  kNone,
  kCommitOldTermByCount,       // entries of older terms are committed by counting copies
  kVoteNotDurable,             // a vote is sent before it is on disk
  kVoteTwice,                  // two votes in one term
  kVoteForStaleLog,            // a vote for a log that lacks entries
  kPromiseForgottenAtRestart,  // a restarted voter votes although it may have promised a lease
  kAckBeforeDurable,           // an entry is acknowledged before it is durable
  kCommitPastVerified,         // a follower commits entries not matched with the leader's log
  kTruncateWithoutConflict,    // an old append message cuts off newer entries
  kOldTermReplyCounted,        // a reply of an earlier term counts in this one
  kQuorumOfHalf,               // half of an even number of voters is a quorum
  kLearnerCounted,             // a learner's copy counts toward commit
  kTwoChangesInFlight,         // a second change of voters before the first is committed
  kChangeBeforeOwnTerm,        // a new leader changes voters before a commit in its term
  kSnapshotKeepsLog,           // a snapshot is installed, but the old log is kept
  kSnapshotTermLost,           // a snapshot is installed without its term
  kCheckpointOfUncommitted,    // a checkpoint holds what was never committed
  kTailNotReloaded,            // a deposed leader keeps the effects of its lost entries
  kRoundNotFresh,              // a read trusts a heartbeat round that began before it
  kLeaseFromReplyTime,         // a lease is counted from the reply, not from the request
  kLeaseKeptByQuiescent,       // a quiescent group still trusts its lease
  kStaleReadAfterTransfer,     // the lease outlives a leadership transfer
  kRefusalEchoesRound,         // rejecting an old term's message confirms a current round
  kWriteNumbersStartOver,      // a recreated replica takes its predecessor's writes as its own
  kLearnerNeverStands,         // the newest log's owner does not know it is a voter, never runs
  // From here on: in groups with a witness.
  kWitnessVotesForStaleLog,  // the witness votes for any candidate that has data
  // From here on: with copy leases.
  kCommitWithoutHolder,    // an entry commits although a holder lacks it
  kTransferWithHolders,    // a leader hands over while copies hold leases
  kCopyLeaseOutlastsLead,  // a copy's lease is longer than its leader's
  kCount,
};

struct PlantedBugs {
  PlantedBug planted = PlantedBug::kNone;
#ifdef TORC_PLANTED_BUGS
  bool Has(PlantedBug bug) const {
    return planted == bug;
  }
#else
  static constexpr bool Has(PlantedBug) {
    return false;
  }
#endif
};

}  // namespace torc::cluster
