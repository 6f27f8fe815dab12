#pragma once

// LeaderState: the primary's side of a replica, from its election until it follows another. It sends its
// log to the members, commits what a majority keeps, holds a lease, confirms reads,
// changes the membership and hands its role over.

#include <optional>

#include "base/lean_deque.h"
#include "cluster/raft/lease.h"
#include "cluster/raft/lease_holders.h"
#include "cluster/raft/peer_progress.h"
#include "cluster/raft/replica_state.h"

namespace torc::cluster {

class LeaderState {
 public:
  // The replica's state must outlive it.
  explicit LeaderState(ReplicaState* state) : state_(state), lease_(state->options.lease_us) {}

  // The replica was elected: appends the term's first entry and tells everybody.
  void Begin(MonoUs now, Output* out);
  // Reads that wait are refused.
  void End(Output* out);
  // The index of the term's first entry, a no-op. Once that is committed, so are all before it.
  LogIndex start() const { return start_; }
  MonoUs began_at() const { return began_at_; }
  const Lease& lease() const { return lease_; }

  // --- Events, and what follows from them
  // The reply is of the current term.
  void OnReply(const RaftMessage& message, MonoUs now);
  // The member follows this leader, and has received the heartbeat that was sent at `sent_at`. One that
  // extends the lease counts as sent that much later.
  void OnCoalescedHeartbeat(const Member& by, MonoUs sent_at, MonoUs now);
  // Makes the next Flush send a heartbeat to every member.
  void AskAll() { round_wanted_ = true; }
  void OnHeartbeatDue(MonoUs now, Output* out);
  // The snapshot for that member is still being sent, and must not time out.
  void SnapshotGoesOn(const Member& to, MonoUs now);
  // The snapshot for that member did not arrive. False if none was being sent.
  bool SnapshotFailed(const Member& to, MonoUs now);
  void Flush(MonoUs now, Output* out);
  // A request or a pre-vote ends the quiescence of an idle group.
  void Wake(MonoUs now);

  // --- Requests: see Replica (leader_state_requests.cc)
  Result CanPropose() const;
  void Propose(SharedBytes effects, MonoUs now, Output* out);
  void Read(Token token, ReadBy by, MonoUs now, Output* out);
  // Answers a kLeaseAsk of the current term. Call Flush afterwards.
  RaftMessage GrantLease(const RaftMessage& ask, MonoUs now);
  // Takes a kLeaseReturn of the current term.
  void OnLeaseReturn(const RaftMessage& message) {
    holders_.Return(message.from, message.commit.value());
  }
  bool HoldersHave(LogIndex index) const { return holders_.AllHave(index, peers_); }

  // --- Members and hand-over (leader_state_changes.cc)
  Result Change(const MembershipChange& change, MonoUs now);
  Result Transfer(const Member& to, MonoUs now);
  void PausedForHandOver() { transfer_.is_paused = true; }

  // The replica steps down at its next tick, as it does when it hears from no quorum.
  void Resign() { resigns_ = true; }
  bool resigns() const { return resigns_; }

  // --- What is known of the members
  std::optional<LogIndex> MatchOf(const Member& member) const;
  bool Reachable(const Member& member, MonoUs now) const;
  // For so long a member's reply counts as proof that it is there, when voters change.
  int64_t FreshUs() const;
  bool QuorumHeard(MonoUs now) const;
  // How many voters a majority lacks, without those that are out of reach or wait for a snapshot.
  size_t VotersLacking(MonoUs now) const;
  // The index, at most `index`, up to which all reachable members have the log.
  LogIndex NeededFrom(LogIndex index, MonoUs now) const;
  // The index, at most the commit index, up to which all members have the log, reachable or not.
  LogIndex KnownToAll() const;
  // Some member that can be reached has entries that are committed, and does not know it.
  bool HasUntoldCommit(MonoUs now) const;
  void CheckInvariants() const;
  // See Replica::Prefetch.
  void Prefetch() const;

 private:
  // A member that has replied within so many heartbeats is taken to be there.
  static constexpr int64_t kFreshHeartbeats = 4;
  // A leadership transfer (Ongaro 2014, 3.10).
  struct HandingOver {
    std::optional<Member> to;
    bool is_asked = false;   // the driver has been asked to pause the group
    bool is_paused = false;  // the driver has paused it
    bool is_invited = false;
    MonoUs until;
  };
  struct WaitingRead {
    Token token;
    Round round;  // to be confirmed first; 0: by lease
  };

  bool IsEstablished() const { return state_->committed >= start_; }
  void ConfirmRounds();
  void AdvanceCommit(MonoUs now, Output* out);
  void SendCommitNotices(Output* out);
  LogIndex OwnMatch() const;
  void SendAppends(MonoUs now, Output* out);
  void SendAppendTo(PeerProgress* peer, MonoUs now, Output* out);
  void SendBeginTo(PeerProgress* peer, LogIndex index, MonoUs now, Output* out);
  // Sent with each message: the index up to which no member needs this one's log.
  LogIndex HintFor(const PeerProgress& peer, MonoUs now) const;
  void Beat(MonoUs now, Output* out);
  bool HasNews(MonoUs now) const;
  bool MayQuiesce(MonoUs now) const;
  void StartRoundForReads(MonoUs now, Output* out);
  void ReleaseReads(MonoUs now, Output* out);
  Result ChangeAllowed(const MembershipChange& change) const;
  bool WouldHaveQuorum(const Membership& next, MonoUs now) const;
  void AdvanceTransfer(MonoUs now, Output* out);
  void HandToData(MonoUs now);

  ReplicaState* state_;
  LogIndex start_;
  LogIndex noticed_;              // the index of the last commit notices
  bool round_wanted_ = false;     // by a read, or because a member does not follow
  bool resigns_ = false;          // see Resign
  MonoUs busy_at_;                // last request
  LeanDeque<WaitingRead> reads_;  // as they came
  HandingOver transfer_;
  LeaseHolders holders_;
  PeerList peers_;  // empty unless this replica leads
  Lease lease_;     // a replicated write reads only its first bytes, and nothing after it
  MonoUs began_at_;
  MonoUs beat_at_;  // last round
};

}  // namespace torc::cluster
