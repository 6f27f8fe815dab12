#pragma once

// One replica of one group: a pure machine. It is told what happened and what time it is, and
// answers with messages to send, writes to do, entries to apply and outcomes for those who wait. It
// knows no socket, disk, clock or store; the same events give the same answers.
//
// The protocol is Raft (Ongaro 2014) with pre-vote, check-quorum, leases and one-at-a-time
// membership changes. What differs, and why:
//   * The primary executes before it appends: what it appends are effects, already applied to its
//     own store. Others apply committed entries only. A primary that is deposed with effects the
//     group never committed reports them as lost, and asks its driver to take them back
//     (StoreStep::kReload).
//   * A member is (node, incarnation, birth), so a node that lost its state is somebody else.
//   * A vote or acknowledgement leaves only when what it promises is durable at the level the group
//     asks for.
//   * A voter that heard a primary votes for nobody during `promise_us`, whoever asks. That carries
//     the lease. A voter that has just started assumes that it made such a promise.
//   * A group without traffic falls silent: no heartbeats, no election time-out, no lease.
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
#include <span>
#include <vector>

#include "base/rng.h"
#include "cluster/raft/leader_state.h"
#include "cluster/raft/replica_state.h"

namespace torc::cluster {

class Replica {
 public:
  Replica(GroupId group, const ReplicaOptions& options, Recovered recovered, uint64_t seed,
          MonoUs now);
  Replica(const Replica&) = delete;
  Replica& operator=(const Replica&) = delete;

  // A replica that was not recovered from a disk records that it exists.
  void RecordBirth(Output* out);
  // It belongs to a group that was founded just now, in this process: nothing was ever promised to
  // a primary. `stands`: for election at once.
  void BeginAfresh(bool stands, MonoUs now, Output* out);
  // The driver is about to drop it: what must outlive it is its term, vote and birth.
  void RecordRetirement(Output* out);
  // The group has lost its quorum for good, and an operator wants it continued from this replica, as
  // its only voter. `term` begins a new generation. kReplaced: a state of the driver takes the place of the log.
  enum class Log : uint8_t { kKept, kReplaced };
  void ContinueAlone(Term term, Log log, MonoUs now, Output* out);
  // Also how a primary is made to step down. Followed by Flush.
  void BecomeFollower(std::optional<Member> primary, MonoUs now, Output* out);
  // Its disk is known to have lost entries, of this group or of others.
  void NoteLostTail();
  // Makes room for a whole state: a copy that lacks committed entries leaves the store, with a
  // kClear. The replica votes by its log as before, but takes no entries and does not come to lead
  // until that state is here. The disk keeps the copy. False if it is no such copy.
  bool DropStaleCopy(Output* out);

  // Events.
  void Receive(const RaftMessage& message, MonoUs now, Output* out);
  // Returns when it is due next, heartbeats aside; INT64_MAX: never.
  MonoUs Tick(MonoUs now, bool heartbeat_due, Output* out);
  void Persisted(WriteSeq seq, Durability level, MonoUs now, Output* out);
  // One word of a node about all groups that it leads (coalesced_heartbeat.h). False if this replica does not
  // follow it in that term.
  bool HearCoalescedHeartbeat(NodeId node, Incarnation incarnation, Term term, MonoUs now);
  // The primary of the present term has said, ahead of its next message, that so much is committed.
  void HearCommit(LogIndex committed, MonoUs now, Output* out);
  // The connection to a node was reset, or the failure detector says that it is dead or lives a new
  // life. A silent group depends on it: nobody in it would notice.
  void PeerLost(NodeId node, MonoUs now);
  // A state of the partition at `index` <= committed() is durable: the log before it may go.
  void CheckpointTaken(LogIndex index, MonoUs now, Output* out);
  // Entries that are committed and that all members have are dropped from memory; the disk keeps
  // them until the next checkpoint. For a driver that can give the partition's present state to
  // who needs it. It looks up no entry up to `applied` again.
  void ForgetShared(LogIndex applied);
  // The same whoever lacks them, who then gets the whole state: memory is short. A witness keeps
  // what members that can be reached lack: it has no state to give them.
  void Forget(LogIndex applied);
  // A whole state sent by `from` in `term` is here, not yet installed.
  void SnapshotArrived(const Member& from, Term term, const Checkpoint& checkpoint, MonoUs now,
                       Output* out);
  // The transfer that Output::snapshot_sends asked for has failed.
  void SnapshotFailed(const Member& to, MonoUs now, Output* out);
  void Flush(MonoUs now, Output* out);

  // Requests; batched. Each is answered at once or later by an Outcome with its token.
  // Whether a proposal would be accepted now: ask before executing.
  Result CanPropose() const;
  // Appends effects that the driver has just applied to its own store. CanPropose() is kOk.
  void Propose(Proposal proposal, MonoUs now, Output* out);
  // The retry of a unit whose outcome its asker never learnt. kNone: it is not in the log and may
  // be executed; else its fate is known or will be told by an Outcome.
  Result Retry(const UnitId& unit, LogIndex asked_at, Acks acks, Token token, Output* out);
  // A strong read. The driver computes the reply from its store right now and holds it until the
  // Outcome; if that says by_lease it asks LeaseStillHolds before it lets the reply go.
  void Read(Token token, std::span<const uint64_t> key_hashes, ReadBy by, MonoUs now, Output* out);
  // `now` must be read from the clock after the reply was computed.
  bool LeaseStillHolds(Term term, MonoUs now) const;
  Result Change(const MembershipChange& change, MonoUs now);
  Result Transfer(const Member& to, MonoUs now);

  // The primary's side: what it knows of other members. Calls that change it are followed by Flush.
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
  bool quiescent() const { return state_.quiescent; }
  // A primary that has committed an entry of its own term.
  bool Established() const { return IsPrimary() && state_.committed >= leader_state_.start(); }
  // Its store holds effects that were never committed; eventual reads must not be served from it.
  bool Dirty() const { return !IsPrimary() && state_.applied > state_.committed; }
  void CheckInvariants() const;

 private:
  bool IsPrimary() const { return state_.role == Role::kPrimary; }
  void AdoptTerm(Term term);
  // Of a member, to the primary that this replica is, or was.
  void OnReply(const RaftMessage& message, MonoUs now, Output* out);

  // replica_election.cc
  bool PromiseHolds(MonoUs now) const;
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

  ReplicaState state_;
  Rng rng_;

  bool primary_lost_ = false;            // its connection was reset or it was declared dead
  MonoUs contact_at_;                    // last heard from the primary, or started
  MonoUs suspected_at_;                  // last told that the primary is lost
  MonoUs election_at_;                   // when to stand, as long as no primary is heard
  std::optional<Member> vote_owed_to_;   // the reply waits for the disk
  std::optional<RaftMessage> ack_owed_;  // an acknowledgement that waits for the disk
  std::vector<Member> votes_;            // of this candidacy, without the own one
  // Since there was a primary:
  int candidacies_ = 0;
  int pre_votes_ = 0;

  LeaderState leader_state_{&state_};  // Role::kPrimary. Last: a follower looks at nothing in it
};

// Towards the cache: the object, then what it points to, then what that does.
inline constexpr int kReplicaPrefetchDepths = 3;
void PrefetchReplica(const Replica& replica, int depth);

// It has no data, and gives no StoreStep but kClear. Its checkpoints are its own affair.
inline bool IsWitness(const Replica& replica) {
  return replica.log().IsWitness(replica.self());
}
// The receiver of a state takes it as committed. Whether the primary's at `index` is, or can no
// longer be overwritten once that member has it.
bool MaySendState(const Replica& primary, const Member& to, LogIndex index);
inline bool HasCopy(const Replica& replica) {
  return !IsWitness(replica) && !replica.state().is_dropped;
}

}  // namespace torc::cluster
