#pragma once

// One replica of one group: a pure machine. It is told what happened and what time it is, and
// answers with messages to send, writes to do, entries to apply and outcomes for those who wait. It
// knows no socket, disk, clock or store; the same events give the same answers.
//
// The protocol is Raft (Ongaro 2014) with pre-vote (9.6), check-quorum (6.2), leases (6.4.1), leadership
// transfer (3.10) and single-server membership changes (4.1). Its leader is called primary here, as in
// Redis. What differs, and why:
//   * The primary executes before it appends: what it appends are effects, already applied to its
//     own store. Others apply committed entries only. A primary that is deposed with effects the
//     group never committed reports them as lost, and asks its driver to take them back
//     (StoreStep::kReload).
//   * A member is (node, incarnation, birth), so a node that lost its state is somebody else.
//   * A vote or acknowledgement leaves only when what it promises is durable at the level the group
//     asks for.
//   * A voter that heard a primary votes for nobody during `promise_us`, whoever asks. That carries
//     the lease. A voter that has just started assumes that it made such a promise.
//   * A group without traffic becomes quiescent: no heartbeats, no election time-out, no lease.
//   * A witness (membership.h) is a voter without data. If its log is the newest of those that are
//     left it leads for a moment: it serves nobody, gives a member with data what that one lacks,
//     and hands over to it.
//
// Contract: `now` never runs backwards, and when a message is handed in it is not older than the
// moment the message was received (an older one would shorten the promise that the reply makes).
//
// Calls marked "batched" only take effect with the next Flush: the driver makes many, then flushes
// once per turn.

#include <cstdint>
#include <optional>
#include <vector>

#include "base/rng.h"
#include "cluster/raft/leader_state.h"
#include "cluster/raft/replica_state.h"

namespace torc::cluster {

// An acknowledgement to the primary that waits for the disk.
struct OwedAck {
  Round round;
  LogIndex index;  // acknowledged so far
};

class alignas(64) Replica {
 public:
  // `options` must outlive it.
  Replica(GroupId group, const ReplicaOptions* options, Recovered recovered, uint64_t seed,
          MonoUs now);
  Replica(const Replica&) = delete;
  Replica& operator=(const Replica&) = delete;

  // Writes the first records of a replica that is new, not recovered from a disk.
  void RecordBirth(Output* out);
  // For a group that was bootstrapped just now, so that no lease can exist yet. `stands`: the
  // replica starts an election at once.
  void BeginAfresh(bool stands, MonoUs now, Output* out);
  // Writes what must outlive a replica that is being removed: its term, vote and birth.
  void RecordRetirement(Output* out);
  // The group has lost its quorum for good, and an operator wants it continued from this replica, as
  // its only voter. `term` begins a new generation. kReplaced: a state of the driver takes the place of the log.
  enum class Log : uint8_t { kKept, kReplaced };
  void ContinueAlone(Term term, Log log, MonoUs now, Output* out);
  // Also makes a leader step down. Call Flush afterwards.
  void BecomeFollower(std::optional<Member> primary, MonoUs now, Output* out);
  // The node's disk is known to have lost entries, of this group or another: the replica restricts
  // its votes (lost_tail.h).
  void NoteLostTail();
  void SetFault(CopyFault fault) { state_.fault = fault; }
  // Frees memory for a snapshot: a copy that lacks committed entries leaves the store, with a
  // kClear. The replica still votes by its log, but takes no entries and cannot lead until the
  // snapshot is installed. The disk keeps the copy. False if the copy is not stale.
  bool DropStaleCopy(Output* out);

  // Events.
  void Receive(const RaftMessage& message, MonoUs now, Output* out);
  // Returns when the next tick is due, apart from heartbeats; INT64_MAX: never.
  MonoUs Tick(MonoUs now, bool heartbeat_due, Output* out);
  void Persisted(WriteSeq seq, Durability level, MonoUs now, Output* out);
  // A heartbeat for all groups that a node leads (coalesced_heartbeat.h). False if this replica
  // does not follow that node in that term.
  bool HearCoalescedHeartbeat(NodeId node, Incarnation incarnation, Term term, MonoUs now);
  // The replica helps to elect nobody before a lease of this length, granted now, has lapsed.
  void Promise(int64_t lease_us, MonoUs now);
  bool PromiseHolds(MonoUs now) const;
  // The current leader has sent its commit index outside of a Raft message.
  void HearCommit(LogIndex committed, MonoUs now, Output* out);
  // The connection to a node was reset, or the failure detector says that it is dead or has
  // restarted. A quiescent group has no election timeout, so it depends on this call.
  void PeerLost(NodeId node, MonoUs now);
  // The partition's state at `index` <= committed() is durable, so the log before it may be
  // compacted. kLater: the log in memory stays whole until another checkpoint.
  enum class Trim : uint8_t { kNow, kLater };
  void CheckpointTaken(LogIndex index, MonoUs now, Output* out, Trim trim = Trim::kNow);
  // Drops from memory the committed entries that all members have; the disk keeps them until the
  // next checkpoint. The driver must be able to send a snapshot instead, and looks up no entry up
  // to `applied` again.
  void ForgetShared(LogIndex applied);
  // Like ForgetShared, but also drops entries that a member lacks, which then needs a snapshot. For
  // when memory is short. A witness has no snapshot to send, so it keeps what reachable members
  // lack.
  void Forget(LogIndex applied);
  // InstallSnapshot: a snapshot that `from` sent in `term` has arrived, and is not yet installed.
  void SnapshotArrived(const Member& from, Term term, const Checkpoint& checkpoint, MonoUs now,
                       Output* out);
  // The transfer that Output::snapshot_sends asked for has failed.
  void SnapshotFailed(const Member& to, MonoUs now, Output* out);
  void Flush(MonoUs now, Output* out);

  // Requests; batched.
  // Whether a proposal would be accepted now: ask before executing.
  Result CanPropose() const;
  // Appends effects that the driver has just applied to its own store; Output::commits tells when
  // they are committed. CanPropose() is kOk.
  void Propose(SharedBytes effects, MonoUs now, Output* out);
  // Confirms that this replica still leads (Raft's ReadIndex), for a reply that the driver has
  // computed and holds until the outcome with this token. If that says by_lease, the driver asks
  // LeaseStillHolds before it lets the reply go.
  void Read(Token token, ReadBy by, MonoUs now, Output* out);
  // `now` must be read from the clock after the reply was computed.
  bool LeaseStillHolds(Term term, MonoUs now) const;
  Result Change(const MembershipChange& change, MonoUs now);
  Result Transfer(const Member& to, MonoUs now);

  // What the leader knows of the other members. Call Flush after changing it.
  LeaderState& leader_state() { return leader_state_; }
  const LeaderState& leader_state() const { return leader_state_; }

  // State.
  const ReplicaState& state() const { return state_; }
  GroupId group() const { return state_.group; }
  const Member& self() const { return state_.self; }
  Role role() const { return state_.role; }
  Term term() const { return state_.term; }
  std::optional<Member> primary() const { return state_.primary; }
  LogIndex committed() const { return state_.committed; }
  LogIndex durable() const { return state_.disk.durable(); }
  const ReplicatedLog& log() const { return state_.log; }
  const Membership& membership() const { return state_.membership(); }
  const Checkpoint& checkpoint() const { return state_.checkpoint; }
  // A primary that has committed an entry of its own term.
  bool Established() const { return IsPrimary() && state_.committed >= leader_state_.start(); }
  void CheckInvariants() const;
  // Prefetches what a replicated write reads in that role, which is a small part of a replica.
  void Prefetch(Role role) const;

 private:
  bool IsPrimary() const { return state_.role == Role::kPrimary; }
  void AdoptTerm(Term term);
  // Handles a follower's reply to this replica, which leads or has led.
  void OnReply(const RaftMessage& message, MonoUs now, Output* out);

  // replica_election.cc
  void OnPreVoteRequest(const RaftMessage& message, MonoUs now, Output* out);
  void OnVoteRequest(const RaftMessage& message, MonoUs now, Output* out);
  void OnVoteReply(const RaftMessage& message, MonoUs now, Output* out);
  void Stand(bool is_transfer, MonoUs now, Output* out);
  void StandForPreVote(MonoUs now, Output* out);
  void CountVotes(MonoUs now, Output* out);
  void BecomePrimary(MonoUs now, Output* out);
  int64_t Stagger(int64_t step_us);

  // replica_follower.cc
  void OnAppend(const RaftMessage& message, MonoUs now, Output* out);
  void OnHeartbeat(const RaftMessage& message, MonoUs now, Output* out);
  bool AcceptPrimary(const RaftMessage& message, MonoUs now, Output* out);
  void HearPrimary(MonoUs now);

  static constexpr LogIndex kNoStagger{UINT64_MAX};

  // The fields that a replicated write reads come first, here and in state_.
  MonoUs contact_at_;   // last heard from the primary, or started
  MonoUs election_at_;  // when to stand, as long as no primary is heard
  // The Stagger under the present primary, and the index of the membership that it was drawn for.
  int64_t stagger_us_ = 0;
  LogIndex stagger_for_ = kNoStagger;
  std::optional<OwedAck> ack_owed_;
  bool owes_vote_ = false;     // the reply to state_.vote waits for the disk
  bool primary_lost_ = false;  // the connection to the leader was reset, or it is dead
  ReplicaState state_;

  Rng rng_;
  MonoUs promised_until_{INT64_MIN};  // by Promise
  MonoUs suspected_at_;               // last told that the primary is lost
  Term stood_back_for_;               // the last term that it has left to another pre-candidate
  std::vector<Member> votes_;         // of this candidacy, without the own one
  // Counted since a leader was last known.
  int candidacies_ = 0;
  int pre_votes_ = 0;

  LeaderState leader_state_{&state_};  // Role::kPrimary. Last: a follower looks at nothing in it
};

// A witness has no data: it emits no StoreStep but kClear, and takes its checkpoints by itself.
inline bool IsWitness(const Replica& replica) {
  return replica.state().IsWitness();
}
// A follower takes a snapshot as committed. So the leader may send its state at `index` only if
// that is committed, or can no longer be overwritten once that member has it.
bool MaySendState(const Replica& primary, const Member& to, LogIndex index);
inline bool HasCopy(const Replica& replica) {
  return !IsWitness(replica) && !replica.state().is_dropped;
}

}  // namespace torc::cluster
