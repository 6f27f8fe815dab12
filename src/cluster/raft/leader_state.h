#pragma once

// LeaderState: the primary's side of a replica, from its election until it follows another. It sends its
// log to the members, commits what a majority keeps, holds a lease for reads, answers those who
// wait, changes the membership and hands its role over.

#include <optional>
#include <span>

#include "cluster/raft/in_flight_keys.h"
#include "cluster/raft/lease.h"
#include "cluster/raft/peer_progress.h"
#include "cluster/raft/replica_state.h"
#include "cluster/raft/waiting_requests.h"

namespace torc::cluster {

class LeaderState {
 public:
  // The replica's state must outlive it.
  explicit LeaderState(ReplicaState* state) : state_(state), lease_(state->options.lease_us) {}

  // The replica was elected: appends the term's first entry and tells everybody.
  void Begin(MonoUs now, Output* out);
  // Those who wait are told.
  void End(Output* out);
  // Its first entry. Once that is committed the log is this primary's alone.
  LogIndex start() const { return start_; }
  MonoUs began_at() const { return began_at_; }
  const Lease& lease() const { return lease_; }

  // --- Events, and what follows from them
  // Of the present term.
  void OnReply(const RaftMessage& message, MonoUs now);
  // The member follows, and has heard what was sent to it at `sent_at`.
  void OnCoalescedHeartbeat(const Member& by, MonoUs sent_at, MonoUs now);
  // Some member does not follow: all are asked.
  void AskAll() { round_wanted_ = true; }
  void OnHeartbeatDue(MonoUs now, Output* out);
  // The state that the member is sent is still on its way.
  void SnapshotGoesOn(const Member& to, MonoUs now);
  // It did not arrive. False if none was on its way.
  bool SnapshotFailed(const Member& to, MonoUs now);
  void Flush(MonoUs now, Output* out);
  // A request, or a doubt, ends the silence of an idle group.
  void Wake(MonoUs now);

  // --- Requests: see Replica (leader_state_requests.cc)
  Result CanPropose() const;
  void Propose(Proposal proposal, MonoUs now, Output* out);
  Result Retry(const UnitId& unit, LogIndex asked_at, Acks acks, Token token, Output* out);
  void Read(Token token, std::span<const uint64_t> key_hashes, ReadBy by, MonoUs now, Output* out);

  // --- Members and hand-over (leader_state_changes.cc)
  Result Change(const MembershipChange& change, MonoUs now);
  Result Transfer(const Member& to, MonoUs now);
  void PausedForHandOver() { transfer_.is_paused = true; }

  // --- What is known of the members
  std::optional<LogIndex> MatchOf(const Member& member) const;
  bool Reachable(const Member& member, MonoUs now) const;
  // For so long an answer counts towards the quorum that a change of voters must leave.
  int64_t FreshUs() const;
  bool QuorumHeard(MonoUs now) const;
  // Up to here, at most `index`, the log is known to all members that can be reached; what comes
  // behind it somebody still needs.
  LogIndex NeededFrom(LogIndex index, MonoUs now) const;
  // Up to here all members have what is committed, whether or not they can be reached now.
  LogIndex KnownToAll() const;
  // Some member that can be reached has entries that are committed, and does not know it.
  bool HasUntoldCommit(MonoUs now) const;
  void CheckInvariants() const;
  // See PrefetchReplica.
  void Prefetch(int depth) const;

 private:
  // Who answered within so many heartbeats is there.
  static constexpr int64_t kFreshHeartbeats = 4;
  // Another member is to be the next primary.
  struct HandingOver {
    std::optional<Member> to;
    bool is_asked = false;   // the driver, to pause
    bool is_paused = false;  // it has
    bool is_invited = false;
    MonoUs until;
  };

  bool IsEstablished() const { return state_->committed >= start_; }
  void ConfirmRounds();
  void AdvanceCommit(Output* out);
  LogIndex OwnMatch() const;
  LogIndex MatchOfAllVoters() const;
  void SendAppends(MonoUs now, Output* out);
  void SendAppendTo(PeerProgress* peer, MonoUs now, Output* out);
  void SendBeginTo(PeerProgress* peer, LogIndex index, MonoUs now, Output* out);
  // What members are told with each message: up to where nobody needs their log.
  LogIndex HintFor(const Member& member, MonoUs now) const;
  void Beat(MonoUs now, Output* out);
  bool HasNews(MonoUs now) const;
  bool MayQuiesce(MonoUs now) const;
  void StartRoundForReads(MonoUs now, Output* out);
  void ReleaseWrites(Output* out);
  void ReleaseReads(MonoUs now, Output* out);
  Result ChangeAllowed(const MembershipChange& change) const;
  bool WouldHaveQuorum(const Membership& next, MonoUs now) const;
  void AdvanceTransfer(MonoUs now, Output* out);
  void HandToData(MonoUs now);

  ReplicaState* state_;
  PeerList peers_;  // empty unless this replica leads
  LogIndex start_;
  MonoUs began_at_;
  WaitingRequests waiting_;
  bool round_wanted_ = false;  // by a read, or because a member does not follow
  MonoUs busy_at_;             // last request
  MonoUs beat_at_;             // last round
  HandingOver transfer_;
  // Last: most of their bytes are seldom looked at.
  Lease lease_;
  InFlightKeys in_flight_;
};

}  // namespace torc::cluster
