// Replica: how a primary is found. Pre-vote asks whether an election could be won before the term
// grows; promises to a living primary come before everything but that primary's own hand-over.

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "cluster/raft/replica.h"

namespace torc::cluster {
namespace {

// How often a candidate's election timeout doubles; it ends at some seconds.
constexpr int kDoublingsMax = 4;
// The first pre-vote requests are sent at full rate, later ones at a half and then a quarter of it.
// Else the requests of a thousand groups would keep a slow node busy.
constexpr int kEagerPreVotes = 5;
constexpr int kPreVoteDoublingsMax = 2;

bool LogIsCurrent(const ReplicaState& state, const RaftMessage& message) {
  if (state.Has(PlantedBug::kVoteForStaleLog)) return true;
  if (state.Has(PlantedBug::kWitnessVotesForStaleLog) && state.IsWitness()) return true;
  if (message.index_term != state.log.last_term()) {
    return message.index_term > state.log.last_term();
  }
  return message.index >= state.log.last_index();
}

bool Confirms(ReplicaState& state, const RaftMessage& request, MonoUs now) {
  if (!state.lost_tail.has_value()) return true;
  const LostTail::Candidacy candidacy{
      request.term, {request.index_term, request.index}, request.hint.value()};
  state.lost_tail->Hear(request.from, candidacy);
  return state.lost_tail->Confirms(candidacy, state.membership(), state.self, now);
}

bool VouchesForItself(const ReplicaState& state, Term term, MonoUs now) {
  const LostTail::Candidacy own{
      term, {state.log.last_term(), state.log.last_index()}, state.membership().version};
  return !state.lost_tail.has_value() ||
         state.lost_tail->Confirms(own, state.membership(), state.self, now);
}

void AskForVotes(const ReplicaState& state, RaftMessage::Kind kind, Term term, bool is_transfer,
                 Output* out) {
  for (const Member& voter : state.membership().voters) {
    if (voter == state.self) continue;
    RaftMessage message = state.NewMessage(kind, voter);
    message.term = term;
    message.index = state.log.last_index();
    message.index_term = state.log.last_term();
    message.hint = LogIndex(state.membership().version);
    message.transfer = is_transfer;
    out->Send(message);
  }
}

}  // namespace

// A delay by this voter's place after the last leader in the membership, so that voters time out
// one after the other.
int64_t Replica::Stagger(int64_t step_us) {
  const std::vector<Member>& voters = state_.membership().voters;
  size_t own = 0;
  size_t of_primary = 0;
  for (size_t i = 0; i < voters.size(); ++i) {
    if (voters[i] == state_.self) own = i;
    if (state_.primary.has_value() && voters[i] == *state_.primary) of_primary = i;
  }
  const size_t count = std::max<size_t>(voters.size(), 1);
  const size_t rank = (own + count - of_primary - 1) % count;
  return static_cast<int64_t>(rank) * step_us + rng_.Between(0, step_us / 2);
}

void Replica::BeginAfresh(bool stands, MonoUs now, Output* out) {
  contact_at_ = now - state_.options.promise_us;
  if (stands) {
    // Others may not have begun yet: the next try comes soon.
    primary_lost_ = true;
    StandForPreVote(now, out);
  }
  Flush(now, out);
}

void Replica::Promise(int64_t lease_us, MonoUs now) {
  const ReplicaOptions& options = state_.options;
  promised_until_ =
      std::max(promised_until_, now + lease_us * options.promise_us / options.lease_us);
  election_at_ = std::max(election_at_, promised_until_);
}

bool Replica::PromiseHolds(MonoUs now) const {
  if (IsPrimary()) {
    if (leader_state_.lease().forfeited()) return false;
    if (leader_state_.lease().Holds(now)) return true;
    const MonoUs sent_at = leader_state_.lease().confirmed_sent_at();
    return sent_at.value() != INT64_MIN && now < sent_at + state_.options.promise_us;
  }
  return now < std::max(contact_at_ + state_.options.promise_us, promised_until_);
}

void Replica::OnPreVoteRequest(const RaftMessage& message, MonoUs now, Output* out) {
  RaftMessage reply = state_.Reply(message, RaftMessage::Kind::kPreVoteReply);
  const bool primary_is_silent_by_agreement = state_.quiescent && !IsPrimary();
  const bool primary_lives = IsPrimary() || primary_is_silent_by_agreement;
  const bool vouches = Confirms(state_, message, now);
  reply.yes = vouches && message.term > state_.term && LogIsCurrent(state_, message) &&
              !primary_lives && !PromiseHolds(now);
  if (reply.yes) reply.term = message.term;
  // Far apart, voters stand within a round trip of one another, and would split the vote. So one stands
  // back, but only once for a term: the other may never get its replies.
  const bool stands_back = reply.yes && state_.options.distance_us > 0 &&
                           message.term > stood_back_for_ &&
                           (state_.role != Role::kPreCandidate || message.from < state_.self);
  if (stands_back) {
    stood_back_for_ = message.term;
    if (state_.role == Role::kPreCandidate) state_.role = Role::kFollower;
    election_at_ = std::max(election_at_, now + state_.options.stagger_us);
  }
  // The candidate lacks entries that this witness has and cannot win, so the witness stands at
  // once.
  const bool is_needed = state_.IsWitness() && state_.IsVoter() && !LogIsCurrent(state_, message) &&
                         state_.role == Role::kFollower && !primary_lives && !PromiseHolds(now);
  // A member's pre-vote wakes a quiescent group, so that its leader sends heartbeats again. A
  // removed member's does not.
  const bool is_member = state_.membership().Contains(message.from);
  if (IsPrimary() && state_.quiescent && is_member) leader_state_.Wake(now);
  if (primary_is_silent_by_agreement && is_member) {
    state_.quiescent = false;
    election_at_ = now + state_.options.election_us + Stagger(state_.options.stagger_us);
  }
  out->Send(reply);
  if (is_needed) StandForPreVote(now, out);
}

void Replica::OnVoteRequest(const RaftMessage& message, MonoUs now, Output* out) {
  if (message.term < state_.term) {
    out->Send(state_.Reply(message, RaftMessage::Kind::kVoteReply));
    return;
  }
  if (message.term > state_.term) {
    if (!message.transfer && PromiseHolds(now)) return;
    AdoptTerm(message.term);
    BecomeFollower(std::nullopt, now, out);
  }
  const bool is_free = !state_.vote.has_value() || *state_.vote == message.from ||
                       state_.Has(PlantedBug::kVoteTwice);
  // The term may have come with another message.
  const bool is_bound = !message.transfer && !state_.vote.has_value() && PromiseHolds(now);
  if (!is_free || is_bound || state_.role != Role::kFollower || state_.primary.has_value() ||
      !LogIsCurrent(state_, message) || !Confirms(state_, message, now)) {
    out->Send(state_.Reply(message, RaftMessage::Kind::kVoteReply));
    return;
  }
  if (state_.vote != message.from) {
    state_.vote = message.from;
    state_.disk.VoteChanged();
  }
  owes_vote_ = true;
  election_at_ = now + state_.options.election_us + Stagger(state_.options.stagger_us);
}

void Replica::OnVoteReply(const RaftMessage& message, MonoUs now, Output* out) {
  const bool is_pre = message.kind == RaftMessage::Kind::kPreVoteReply;
  if (!message.yes) {
    if (message.term > state_.term) {
      AdoptTerm(message.term);
      BecomeFollower(std::nullopt, now, out);
    }
    return;
  }
  const Term asked = is_pre ? state_.term + 1 : state_.term;
  if (state_.role != (is_pre ? Role::kPreCandidate : Role::kCandidate) || message.term != asked)
    return;
  if (std::find(votes_.begin(), votes_.end(), message.from) != votes_.end()) return;
  votes_.push_back(message.from);
  CountVotes(now, out);
}

void Replica::CountVotes(MonoUs now, Output* out) {
  const Membership& now_in_force = state_.membership();
  const bool is_pre = state_.role == Role::kPreCandidate;
  // The own vote counts like any other: once it is on disk.
  const bool own_counts = (is_pre || state_.disk.VoteIsOnDisk()) &&
                          VouchesForItself(state_, state_.term + (is_pre ? 1 : 0), now);
  size_t votes = own_counts && state_.IsVoter() ? 1 : 0;
  for (const Member& voter : votes_) votes += now_in_force.IsVoter(voter) ? 1 : 0;
  size_t needed = MajorityOf(now_in_force.voters.size());
  if (state_.Has(PlantedBug::kQuorumOfHalf)) needed = (now_in_force.voters.size() + 1) / 2;
  if (votes < needed || state_.is_dropped || state_.fault == CopyFault::kDiverged) return;
  if (is_pre) {
    Stand(false, now, out);
  } else {
    BecomePrimary(now, out);
  }
}

void Replica::StandForPreVote(MonoUs now, Output* out) {
  // The next try comes sooner when the primary is known to be gone.
  const int64_t eager_us =
      primary_lost_ ? state_.options.stagger_us * 2 / 5 : state_.options.stagger_us;
  const int64_t step_us = eager_us << std::min(pre_votes_++ / kEagerPreVotes, kPreVoteDoublingsMax);
  election_at_ = now + step_us + Stagger(step_us) + rng_.Between(0, step_us);
  state_.role = Role::kPreCandidate;
  state_.quiescent = false;
  votes_.clear();
  AskForVotes(state_, RaftMessage::Kind::kPreVoteRequest, state_.term + 1, false, out);
  CountVotes(now, out);
}

void Replica::Stand(bool is_transfer, MonoUs now, Output* out) {
  AdoptTerm(state_.term + 1);
  state_.vote = state_.self;
  state_.role = Role::kCandidate;
  state_.primary.reset();
  state_.quiescent = false;
  votes_.clear();
  // The timeout doubles, because votes from overloaded machines or slow disks may take longer than
  // the first one.
  const int64_t step_us = state_.options.stagger_us << std::min(candidacies_, kDoublingsMax);
  election_at_ = now + step_us * 2 + Stagger(step_us / 2) + rng_.Between(0, step_us);
  ++candidacies_;
  AskForVotes(state_, RaftMessage::Kind::kVoteRequest, state_.term, is_transfer, out);
  state_.FlushVote(out);
}

void Replica::BecomePrimary(MonoUs now, Output* out) {
  state_.role = Role::kPrimary;
  state_.lost_tail.reset();
  state_.patience = ReplicaState::kPatience;
  state_.primary = state_.self;
  primary_lost_ = false;
  candidacies_ = pre_votes_ = 0;
  state_.quiescent = false;
  ack_owed_.reset();
  leader_state_.Begin(now, out);
}

}  // namespace torc::cluster
