#include "cluster/raft/replica.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/prefetch.h"
#include "cluster/raft/generation.h"

namespace torc::cluster {
namespace {

// How much longer than a voter with data this replica waits before it stands for election. A
// learner's log may be the newest of all while its promotion has reached only others, which cannot
// win without its vote. So a learner stands too, after a long silence (Ongaro 2014, 4.2.2); it
// counts no vote and no copy of its own. A witness waits a little: it could only transfer the
// leadership to a voter with data.
int64_t PatienceOf(const ReplicaState& state) {
  if (!state.IsVoter()) return 2 * state.options.election_us;
  return state.IsWitness() ? 2 * state.options.stagger_us : 0;
}

bool MayStand(const ReplicaState& state) {
  return state.IsVoter() || !state.Has(PlantedBug::kLearnerNeverStands);
}

// The point at which a kBegin message starts a witness's log.
Checkpoint BeginningOf(const RaftMessage& message) {
  TORC_CHECK(message.entries.size() == 1, "a message that was checked when it was read");
  return {message.index, message.index_term,
          DecodeMembership(message.entries[0].payload).value_or(Membership())};
}

}  // namespace

Replica::Replica(GroupId group, const ReplicaOptions* options, Recovered recovered, uint64_t seed,
                 MonoUs now)
    : contact_at_(now),
      state_(group, options, std::move(recovered)),
      rng_(seed),
      suspected_at_(now - options->election_us) {
  election_at_ = now + options->election_us + Stagger(options->stagger_us);
  if (state_.Has(PlantedBug::kPromiseForgottenAtRestart)) contact_at_ = now - options->promise_us;
}

void Replica::RecordBirth(Output* out) {
  state_.AddWrite(Write::Kind::kBirth, out);
  state_.AddWrite(Write::Kind::kInstall, out).checkpoint = state_.checkpoint;
}

void Replica::ContinueAlone(Term term, Log log, MonoUs now, Output* out) {
  BecomeFollower(std::nullopt, now, out);
  AdoptTerm(term);
  state_.lost_tail.reset();
  state_.fault = CopyFault::kNone;
  state_.FlushVote(out);
  Membership alone;
  alone.version = FirstVersionOf(term);
  alone.epoch = membership().epoch;
  alone.voters = {state_.self};
  if (log == Log::kReplaced) {
    const Checkpoint checkpoint{state_.log.last_index() + 1, term, alone};
    state_.log.Reset(checkpoint.index, term, alone);
    state_.Install(checkpoint, out);
  } else {
    state_.log.Append({term, LogEntry::Kind::kMembership, alone.epoch, EncodeMembership(alone)});
  }
  state_.FlushEntries(out);
  Stand(false, now, out);
  Flush(now, out);
}

void Replica::NoteLostTail() {
  if (!state_.has_caught_up && !IsPrimary()) state_.lost_tail.emplace(LostTail::kKnownLoss);
}

void Replica::RecordRetirement(Output* out) {
  if (IsPrimary()) leader_state_.End(out);
  state_.ReportLost(state_.committed + 1, false, out);
  state_.AddWrite(Write::Kind::kRetire, out);
}

void Replica::Receive(const RaftMessage& message, MonoUs now, Output* out) {
  if (message.to != state_.self || message.group != state_.group) return;
  // A reply would carry this generation's term to members that a recovery has left behind.
  if (GenerationOf(message.term) < GenerationOf(state_.term)) return;
  using Kind = RaftMessage::Kind;
  switch (message.kind) {
    case Kind::kPreVoteRequest:
      OnPreVoteRequest(message, now, out);
      break;
    case Kind::kVoteRequest:
      OnVoteRequest(message, now, out);
      break;
    case Kind::kPreVoteReply:
    case Kind::kVoteReply:
      OnVoteReply(message, now, out);
      break;
    case Kind::kAppend:
      OnAppend(message, now, out);
      break;
    case Kind::kHeartbeat:
      OnHeartbeat(message, now, out);
      break;
    case Kind::kAppendReply:
    case Kind::kHeartbeatReply:
      OnReply(message, now, out);
      break;
    case Kind::kCommit:
      state_.HearCommitNotice(message, out);
      break;
    case Kind::kLeaseReturn:
      if (IsPrimary() && message.term == state_.term) leader_state_.OnLeaseReturn(message);
      break;
    case Kind::kLeaseAsk:
    case Kind::kLeaseGrant:
    case Kind::kLeaseRecall:
      break;  // the driver handles these
    case Kind::kBegin:
      // A witness has no data, so this message is its whole snapshot.
      if (const auto begin = BeginningOf(message); begin.membership.IsWitness(state_.self)) {
        SnapshotArrived(message.from, message.term, begin, now, out);
      }
      break;
    case Kind::kTimeoutNow:
      if (message.term == state_.term && !IsPrimary() && state_.IsVoter()) Stand(true, now, out);
      break;
  }
  Flush(now, out);
}

MonoUs Replica::Tick(MonoUs now, bool heartbeat_due, Output* out) {
  if (state_.quiescent) return MonoUs(INT64_MAX);
  if (!IsPrimary() && now < election_at_) {
    // The timeout may stem from a first round trip that a stall has made long (distances.h).
    const int64_t election_us = state_.options.election_us;
    const MonoUs free_at = std::max(now, promised_until_);
    if (state_.role == Role::kFollower && election_at_ > free_at + 3 * election_us)
      election_at_ = free_at + election_us + Stagger(state_.options.stagger_us);
    return election_at_;
  }
  if (IsPrimary()) {
    Prefetch(Role::kPrimary);
    if (leader_state_.resigns() || !leader_state_.QuorumHeard(now)) {
      BecomeFollower(std::nullopt, now, out);
    } else if (heartbeat_due) {
      leader_state_.OnHeartbeatDue(now, out);
    }
  } else if (now >= election_at_ + PatienceOf(state_) && MayStand(state_)) {
    StandForPreVote(now, out);
  }
  Flush(now, out);
  return IsPrimary() ? MonoUs(INT64_MAX) : election_at_;
}

void Replica::Flush(MonoUs now, Output* out) {
  if (state_.disk.vote_is_dirty()) state_.FlushVote(out);
  state_.FlushEntries(out);
  if (IsPrimary()) leader_state_.Flush(now, out);
  if (owes_vote_ && state_.disk.VoteIsOnDisk()) {
    RaftMessage reply = state_.NewMessage(RaftMessage::Kind::kVoteReply, *state_.vote);
    reply.yes = true;
    out->Send(reply);
    owes_vote_ = false;
  }
  state_.EmitApplies(out);
  if (state_.IsWitness()) state_.TrimWitness(out);
}

bool MaySendState(const Replica& primary, const Member& to, LogIndex index) {
  if (primary.committed() >= index) return true;
  if (primary.durable() < index || primary.log().TermAt(index) != primary.term()) return false;
  if (!primary.leader_state().HoldersHave(index)) return false;
  const auto holders_in = [&](const Membership& membership) {
    return static_cast<size_t>(std::ranges::count_if(membership.voters, [&](const Member& voter) {
      const bool has_it = primary.leader_state().MatchOf(voter) >= index;
      return has_it || voter == to || voter == primary.self();
    }));
  };
  const Membership& latest = primary.membership();
  if (holders_in(latest) >= MajorityOf(latest.voters.size())) return true;
  // Half of an even number of voters commit nothing, but nobody is elected without one of them, so
  // the entry is never overwritten. Once this term has a committed entry, only two memberships can
  // still hold an election: the committed one and the latest.
  const auto meets_every_quorum = [&](const Membership& membership) {
    const size_t voters = membership.voters.size();
    return holders_in(membership) + MajorityOf(voters) > voters;
  };
  return primary.log().TermAt(primary.committed()) == primary.term() &&
         meets_every_quorum(latest) &&
         meets_every_quorum(primary.log().MembershipAt(primary.committed()));
}

void Replica::Persisted(WriteSeq seq, Durability level, MonoUs now, Output* out) {
  state_.disk.Persisted(seq, level);
  // Acknowledges the entries that are durable by now; the others are acknowledged later.
  const LogIndex kept = state_.Kept();
  if (ack_owed_.has_value() && kept > ack_owed_->index) {
    ack_owed_->index = kept;
    state_.SendAck(ack_owed_->round, kept, out);
    if (kept == state_.verified) ack_owed_.reset();
  }
  if (state_.role == Role::kCandidate) CountVotes(now, out);
  Flush(now, out);
}

void Replica::AdoptTerm(Term term) {
  state_.AdoptTerm(term);
  owes_vote_ = false;
  ack_owed_.reset();
}

void Replica::BecomeFollower(std::optional<Member> primary, MonoUs now, Output* out) {
  if (IsPrimary()) {
    state_.has_caught_up |= Established();
    // Other nodes may serve hot keys on the strength of this lease, so its own vote stays bound.
    if (leader_state_.lease().Holds(now)) Promise(leader_state_.lease().until() - now, now);
    leader_state_.End(out);
    state_.verified = state_.committed;
  }
  if (state_.role != Role::kFollower || !primary.has_value()) {
    election_at_ = now + state_.options.election_us + Stagger(state_.options.stagger_us);
  }
  state_.role = Role::kFollower;
  state_.quiescent = false;
  if (state_.primary != primary) ack_owed_.reset();
  state_.primary = primary;
  stagger_for_ = kNoStagger;
  if (primary.has_value()) {
    primary_lost_ = false;
    candidacies_ = pre_votes_ = 0;
  }
  votes_.clear();
}

void Replica::OnReply(const RaftMessage& message, MonoUs now, Output* out) {
  if (message.term > state_.term) {
    AdoptTerm(message.term);
    BecomeFollower(std::nullopt, now, out);
    return;
  }
  const bool is_current =
      message.term == state_.term || state_.Has(PlantedBug::kOldTermReplyCounted);
  if (!IsPrimary() || !is_current) return;
  // A follower that has dropped its copy tells its commit index. The leader's store has only what
  // the leader knows to be committed, and a snapshot older than the follower's log would be of no
  // use.
  if (message.transfer && state_.log.Matches(message.commit, message.index_term))
    state_.Commit(message.commit, out);
  leader_state_.OnReply(message, now);
}

void Replica::PeerLost(NodeId node, MonoUs now) {
  if (IsPrimary()) {
    if (state_.quiescent && state_.membership().OnNode(node).has_value()) leader_state_.Wake(now);
    return;
  }
  if (!state_.primary.has_value() || state_.primary->node != node) return;
  primary_lost_ = true;
  suspected_at_ = now;
  state_.quiescent = false;
  // Voters stand one after the other, and not before the old leader's lease has lapsed at all of
  // them.
  const MonoUs promise_over = std::max(contact_at_ + state_.options.promise_us, promised_until_) +
                              state_.options.promise_us / 16;
  if (stood_back_for_ > state_.term && now >= promise_over) return;
  election_at_ = std::max(now, promise_over) + Stagger(state_.options.stagger_us * 2 / 5);
}

void Replica::CheckpointTaken(LogIndex index, MonoUs now, Output* out, Trim trim) {
  // A witness has no state: it records where its log begins, if it has forgotten entries since.
  if (state_.IsWitness()) index = state_.checkpoint.index;
  if (index <= state_.recorded || index < state_.checkpoint.index) return;
  if (!state_.Has(PlantedBug::kCheckpointOfUncommitted)) {
    TORC_CHECK(index <= state_.committed, "a checkpoint of committed entries");
  }
  state_.TakeCheckpoint(index, out);
  if (trim == Trim::kLater) return Flush(now, out);
  const uint64_t taken = index.value();
  LogIndex trimmed(taken - std::min(taken, state_.options.log_entries_kept));
  const LogIndex lacking = leader_state_.NeededFrom(index, now);
  ReplicatedLog& log = state_.log;
  const size_t bytes_max = state_.options.log_bytes_kept_max;
  if (log.size_bytes() <= bytes_max) trimmed = std::min(trimmed, lacking);
  log.TrimTo(trimmed);
  // The log is also bounded in bytes, since a few entries may be long.
  while (log.size_bytes() > bytes_max && log.base_index() < lacking) {
    log.TrimTo(log.base_index() + 1);
  }
  Flush(now, out);
}

void Replica::ForgetShared(LogIndex applied) {
  // A witness does not learn what absent members lack. A quiescent group has no absent member.
  if (state_.IsWitness()) return state_.quiescent ? Forget(applied) : void();
  const LogIndex shared = std::min({applied, state_.committed, state_.disk.written(),
                                    IsPrimary() ? leader_state_.KnownToAll() : state_.needed});
  if (shared > state_.log.base_index()) Forget(shared);
}

void Replica::Forget(LogIndex applied) {
  if (state_.IsWitness()) {
    if (IsPrimary() || !membership().Contains(self())) return;
    applied = state_.needed;
  }
  const LogIndex last = std::min({applied, state_.committed, state_.disk.written()});
  if (last > state_.checkpoint.index) state_.MoveCheckpoint(last);
  state_.log.TrimTo(last);
}

void Replica::CheckInvariants() const {
  state_.CheckInvariants();
  leader_state_.CheckInvariants();
}

void Replica::Prefetch(Role role) const {
  // The log's first entries are its last hot field; finding their address would wait for memory.
  constexpr size_t kLogBytes = 96;
  const auto* const log = reinterpret_cast<const char*>(&state_.log);
  PrefetchBytes(this, static_cast<size_t>(log - reinterpret_cast<const char*>(this)) + kLogBytes);
  PrefetchLine(&state_.checkpoint);
  if (role == Role::kPrimary) leader_state_.Prefetch();
}

void Replica::SnapshotFailed(const Member& to, MonoUs now, Output* out) {
  if (leader_state_.SnapshotFailed(to, now)) Flush(now, out);
}

// --- Requests

Result Replica::CanPropose() const {
  return IsPrimary() ? leader_state_.CanPropose() : Result::kNotPrimary;
}

void Replica::Propose(SharedBytes effects, MonoUs now, Output* out) {
  TORC_CHECK(CanPropose() == Result::kOk, "a proposal that was allowed");
  leader_state_.Propose(std::move(effects), now, out);
}

void Replica::Read(Token token, ReadBy by, MonoUs now, Output* out) {
  if (IsPrimary()) return leader_state_.Read(token, by, now, out);
  out->outcomes.push_back({state_.group, token, Result::kNotPrimary, state_.term});
}

bool Replica::LeaseStillHolds(Term term, MonoUs now) const {
  return IsPrimary() && term == state_.term && leader_state_.lease().Holds(now);
}

Result Replica::Change(const MembershipChange& change, MonoUs now) {
  return IsPrimary() ? leader_state_.Change(change, now) : Result::kNotPrimary;
}

Result Replica::Transfer(const Member& to, MonoUs now) {
  return IsPrimary() ? leader_state_.Transfer(to, now) : Result::kNotPrimary;
}

}  // namespace torc::cluster
