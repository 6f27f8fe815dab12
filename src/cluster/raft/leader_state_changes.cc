// LeaderState: changes of membership, one at a time, and hand-over of the primary's role.

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "cluster/raft/generation.h"
#include "cluster/raft/leader_state.h"

namespace torc::cluster {

Result LeaderState::ChangeAllowed(const MembershipChange& change) const {
  if (state_->IsWitness()) return Result::kTransferring;
  if (transfer_.to.has_value()) return Result::kTransferring;
  // Two majorities intersect only if the memberships differ by one; and a change left over by an
  // earlier primary counts as well, so this one must have committed something of its own.
  if (!IsEstablished() && !state_->Has(PlantedBug::kChangeBeforeOwnTerm)) return Result::kNotReady;
  const bool is_under_way = state_->log.membership_index() > state_->committed;
  if (is_under_way && !state_->Has(PlantedBug::kTwoChangesInFlight)) return Result::kNotReady;
  // A plan made before the group last changed may have been overtaken (a move, then a failover).
  if (change.epoch < state_->membership().epoch) return Result::kStaleEpoch;
  const std::optional<Member> present = state_->membership().OnNode(change.node);
  switch (change.kind) {
    case MembershipChange::Kind::kAddLearner:
      if (state_->membership().voters.size() + state_->membership().learners.size() >=
          Membership::kMembersMax) {
        return Result::kTooMany;
      }
      return present == std::nullopt || present->incarnation != change.incarnation
                 ? Result::kOk
                 : Result::kNotReady;
    case MembershipChange::Kind::kPromote: {
      if (!present.has_value() || !state_->membership().IsLearner(*present))
        return Result::kNoSuchMember;
      const LogIndex match = MatchOf(*present).value_or(LogIndex(0));
      return match + state_->options.promotion_lag_max >= state_->log.last_index() &&
                     match >= start_
                 ? Result::kOk
                 : Result::kNotCaughtUp;
    }
    case MembershipChange::Kind::kRemove:
      if (!present.has_value()) return Result::kNoSuchMember;
      return *present == state_->self ? Result::kNotReady : Result::kOk;
  }
  return Result::kNoSuchMember;
}

int64_t LeaderState::FreshUs() const {
  return kFreshHeartbeats * state_->options.heartbeat_us + state_->options.lease_us / 2 +
         state_->options.distance_us;
}

// A change that too few of the next voters could agree to would leave the group without a majority,
// while the present voters may still have one.
bool LeaderState::WouldHaveQuorum(const Membership& next, MonoUs now) const {
  const auto answers = [&](const Member& voter) {
    const PeerProgress* peer = peers_.Find(voter);
    return voter == state_->self || (peer != nullptr && now < peer->answered_at + FreshUs());
  };
  const auto count = std::count_if(next.voters.begin(), next.voters.end(), answers);
  return static_cast<size_t>(count) >= MajorityOf(next.voters.size());
}

Result LeaderState::Change(const MembershipChange& change, MonoUs now) {
  const Result allowed = ChangeAllowed(change);
  if (allowed != Result::kOk) return allowed;
  // A group that was quiescent, or has a new leader, does not know which members reply: it asks
  // first.
  Wake(now);
  Membership next = state_->membership();
  next.version = std::max(next.version + 1, FirstVersionOf(state_->term));
  next.epoch = std::max(next.epoch, change.epoch);
  const auto is_target = [&](const Member& member) {
    return member.node == change.node && (change.kind != MembershipChange::Kind::kRemove ||
                                          member.incarnation == change.incarnation);
  };
  if (change.kind == MembershipChange::Kind::kAddLearner) {
    next.learners.push_back({change.node, change.incarnation, next.version});
    if (change.is_witness) next.witnesses.push_back(next.learners.back());
  } else {
    if (change.kind == MembershipChange::Kind::kPromote) {
      next.voters.push_back(*std::find_if(next.learners.begin(), next.learners.end(), is_target));
    } else {
      std::erase_if(next.voters, is_target);
      std::erase_if(next.witnesses, is_target);
    }
    std::erase_if(next.learners, is_target);
  }
  if (next.voters != state_->membership().voters && !WouldHaveQuorum(next, now))
    return Result::kNotReady;
  TORC_CHECK(!next.IsWitness(state_->self), "a witness changes no members");
  state_->log.Append(
      LogEntry{state_->term, LogEntry::Kind::kMembership, change.epoch, EncodeMembership(next)});
  peers_.Follow(state_->membership(), state_->self, state_->log.last_index(), now);
  return Result::kOk;
}

Result LeaderState::Transfer(const Member& to, MonoUs now) {
  if (transfer_.to.has_value()) return Result::kTransferring;
  const bool may_lead = state_->membership().IsVoter(to) && !state_->membership().IsWitness(to);
  if (to == state_->self || !may_lead) return Result::kNoSuchMember;
  const bool is_ready = IsEstablished() && state_->log.membership_index() <= state_->committed;
  if (!is_ready && !state_->IsWitness()) return Result::kNotReady;
  if (!Reachable(to, now)) return Result::kNotCaughtUp;
  // Clients wait until the target has the whole log, so it must be nearly caught up.
  const PeerProgress& transfer_target = *peers_.Find(to);
  const LogIndex last = state_->log.last_index();
  const bool is_near =
      transfer_target.match == last ||
      (transfer_target.flow == PeerProgress::Flow::kStream && transfer_target.stride == 0 &&
       transfer_target.next + state_->options.promotion_lag_max > last);
  if (!is_near) return Result::kNotCaughtUp;
  Wake(now);
  transfer_.to = to;
  transfer_.is_asked = transfer_.is_invited = false;
  // The topology has no clients that would notice, and a witness none at all.
  transfer_.is_paused = state_->group == kTopologyGroup || state_->IsWitness();
  transfer_.until = now + state_->options.transfer_us;
  return Result::kOk;
}

// A witness transfers the leadership as soon as a member with data has its log. It need not have
// committed anything first: a quorum may need a snapshot, which only that member can send.
void LeaderState::HandToData(MonoUs now) {
  if (transfer_.to.has_value()) return;
  for (const PeerProgress& peer : peers_) {
    const bool has_all = peer.match == state_->log.last_index() && Reachable(peer.member, now);
    if (has_all && Transfer(peer.member, now) == Result::kOk) return;
  }
}

void LeaderState::AdvanceTransfer(MonoUs now, Output* out) {
  if (now >= transfer_.until) {
    // The invitation may still arrive, so the lease stays forfeited; reads go by rounds.
    transfer_.to.reset();
    if (transfer_.is_asked) out->hand_overs.push_back({state_->group, true});
    return;
  }
  // The next leader knows nothing of these leases. Clients are served until they are back.
  if (!state_->Has(PlantedBug::kTransferWithHolders) &&
      holders_.Recall(LeaseHolders::Whom::kAll, *state_, now, out))
    return;
  if (!transfer_.is_paused) {
    if (!std::exchange(transfer_.is_asked, true)) out->hand_overs.push_back({state_->group, false});
    return;
  }
  const PeerProgress* peer = peers_.Find(*transfer_.to);
  if (peer == nullptr || transfer_.is_invited || peer->match != state_->log.last_index()) return;
  // This leader first answers the writes and reads that wait: the next one cannot.
  if (transfer_.is_asked && (state_->committed != state_->log.last_index() || !reads_.empty()))
    return;
  transfer_.is_invited = true;
  if (!state_->Has(PlantedBug::kStaleReadAfterTransfer)) lease_.Forfeit();
  out->yielded.push_back(state_->group);
  out->Send(state_->NewMessage(RaftMessage::Kind::kTimeoutNow, *transfer_.to));
}

}  // namespace torc::cluster
