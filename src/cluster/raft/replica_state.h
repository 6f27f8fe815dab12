#pragma once

// ReplicaState: what a replica is in every role: its log, its term and vote, and how far each thing
// has come. The follower's side, elections and the leader's state (leader_state.h) work on it.

#include <algorithm>
#include <cstdint>
#include <optional>

#include "cluster/clock_rates.h"
#include "cluster/ids.h"
#include "cluster/planted_bug.h"
#include "cluster/raft/disk_progress.h"
#include "cluster/raft/lost_tail.h"
#include "cluster/raft/membership.h"
#include "cluster/raft/replica_message.h"
#include "cluster/raft/replica_output.h"
#include "cluster/raft/replica_storage.h"
#include "cluster/raft/replicated_log.h"

namespace torc::cluster {

struct ReplicaOptions {
  Durability durability = Durability::kOs;
  int64_t heartbeat_us = 50'000;
  int64_t election_us = 1'000'000;  // the election timeout
  int64_t stagger_us = 100'000;     // between the timeouts of two voters
  int64_t promise_us = 340'000;     // in which a voter that has heard the leader elects nobody
  int64_t lease_us = LeastLocalUs(promise_us);
  int64_t quiesce_us = 1'000'000;   // without requests before the group is quiescent
  int64_t retransmit_us = 150'000;  // without progress before entries are sent again
  int64_t snapshot_us = 5'000'000;  // before a snapshot is sent again
  int64_t transfer_us = 600'000;    // before a hand-over is given up
  int64_t distance_us = 0;          // the round trip to the farthest node; 0: all are near
  size_t append_entries_max = 256;  // in one message
  size_t append_bytes_max = 256 * 1024;
  size_t appends_in_flight_max = 16;  // per follower
  size_t held_max = 16'384;           // reads that wait
  uint64_t promotion_lag_max = 64;    // entries a learner may lack when it becomes a voter
  uint64_t log_entries_kept = 256;    // behind a checkpoint, for followers slightly behind
  // Bytes of log kept for a reachable member that lacks them. Without these, a member that has just
  // installed a snapshot would need the next one. A slow node may cost its leaders this much for
  // each group, so it is small.
  size_t log_bytes_kept_max = 4 * 1024 * 1024;
  // Bytes of log that a witness always keeps: a copy that was away for a moment needs them if the
  // leader is lost just then.
  size_t witness_bytes_kept = 64 * 1024;
  PlantedBugs planted{};
};

enum class Role : uint8_t { kFollower, kPreCandidate, kCandidate, kPrimary };

// What is wrong with a replica's store, though its log is sound. The leader has it rebuilt.
enum class CopyFault : uint8_t {
  kNone,
  kUnreadable,  // it cannot read some keys, so it leads only if no sound copy can
  kDiverged,    // it is not what the log makes, so it never leads
};

// The fields that a replicated write reads come first (Replica::Prefetch).
struct ReplicaState {
  // `settings` must outlive it.
  ReplicaState(GroupId group_id, const ReplicaOptions* settings, Recovered recovered);

  const ReplicaOptions& options;
  const GroupId group;
  Role role = Role::kFollower;
  bool quiescent = false;
  // With a primary, at some moment since it started. Then there is no lost_tail.
  bool has_caught_up = false;
  // A copy is stale after so many messages whose commit index is beyond this log, with none between
  // that appends to it. After a start the first one is enough.
  static constexpr uint8_t kPatience = 20;
  uint8_t patience = 1;
  bool is_dropped = false;  // the store has dropped the copy: it needs a snapshot
  CopyFault fault = CopyFault::kNone;
  const Member self;
  std::optional<Member> primary;

  // log.base <= checkpoint <= committed <= log.last, and
  // committed <= applied (a primary) or applied <= committed (others, unless they hold effects of a
  // term that ended before they were committed).
  LogIndex committed;
  LogIndex applied;
  LogIndex verified;  // the log is the present primary's up to here
  LogIndex needed;    // the primary's word: all members have the log up to here; for a witness,
                      // all that can be reached
  void CheckInvariants() const;

  // These are durable, once `disk` says so.
  Term term;
  LogIndex recorded;  // the last checkpoint that was written: the disk has all behind it
  DiskProgress disk;
  ReplicatedLog log;
  Checkpoint checkpoint;
  std::optional<Member> vote;

  std::optional<LostTail> lost_tail;

  const Membership& membership() const { return log.membership(); }
  bool IsVoter() const { return log.owner_votes(); }
  // Its store holds effects that were never committed; eventual reads must not be served from it.
  bool IsDirty() const { return role != Role::kPrimary && applied > committed; }
  bool IsStale() const { return patience == 0; }
  bool IsWitness() const { return log.owner_is_witness(); }
  bool Has(PlantedBug bug) const { return options.planted.Has(bug); }
  // A new term begins without a vote, and only the committed entries are known to match its
  // leader's.
  void AdoptTerm(Term next);
  // The index that this replica may acknowledge: the log matches the leader's and is durable up to
  // it.
  // An acknowledgement also promises never to follow an earlier leader again, so it waits until the
  // term is durable. Else, after a restart here, an earlier leader could overwrite what was
  // acknowledged.
  LogIndex Kept() const {
    return disk.TermIsKept() ? std::min(verified, disk.durable()) : LogIndex(0);
  }
  // A message from this replica, in its term.
  RaftMessage NewMessage(RaftMessage::Kind kind, const Member& to) const {
    return {.kind = kind, .group = group, .from = self, .to = to, .term = term};
  }
  // A reply that repeats the message's heartbeat round.
  RaftMessage Reply(const RaftMessage& to, RaftMessage::Kind kind) const;

  // --- What is asked of the driver
  void SendAck(Round round, LogIndex index, Output* out) const;
  // Not a heartbeat: it is not answered, so it promises nothing.
  void HearCommitNotice(const RaftMessage& message, Output* out);
  // The returned write is valid until the next call.
  Write& AddWrite(Write::Kind kind, Output* out);
  void FlushVote(Output* out);
  void FlushEntries(Output* out);
  void EmitApplies(Output* out);
  void Commit(LogIndex index, Output* out);
  // Moves the checkpoint without writing a record of it.
  void MoveCheckpoint(LogIndex index);
  // Records a checkpoint at `index`, which is committed; the log before it may be compacted.
  void TakeCheckpoint(LogIndex index, Output* out);
  // Installs a snapshot, to which the log has been reset. True if it is durable at once.
  bool Install(const Checkpoint& state, Output* out);
  // Compacts a witness's log, as far as no member needs it.
  void TrimWitness(Output* out);
  // The log matches the leader's up to `index`; advances the commit index accordingly.
  void Verified(LogIndex index, LogIndex primary_committed, Output* out);
  // Appends the leader's entries after `before`, and truncates those that conflict (Raft's
  // AppendEntries).
  void TakeEntries(LogIndex before, const std::vector<LogEntry>& entries, Output* out);
  // Deletes the entry `first` and all after it.
  void Truncate(LogIndex first, Output* out);
  void ReportLost(LogIndex first, bool replaced, Output* out);
};

}  // namespace torc::cluster
