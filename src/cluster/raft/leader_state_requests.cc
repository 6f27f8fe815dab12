// LeaderState: proposals, and reads that wait until the leader has committed an entry of its term and
// has made sure that it still leads.

#include <algorithm>
#include <utility>

#include "cluster/raft/leader_state.h"

namespace torc::cluster {

Result LeaderState::CanPropose() const {
  if (state_->IsWitness()) return Result::kTransferring;
  if (transfer_.to.has_value() && transfer_.is_paused) return Result::kTransferring;
  return Result::kOk;
}

void LeaderState::Propose(SharedBytes effects, MonoUs now, Output* out) {
  Wake(now);
  // Earlier entries are emitted for the store first. This one is not: the driver has executed it.
  state_->EmitApplies(out);
  state_->log.Append(
      {state_->term, LogEntry::Kind::kEffects, state_->log.epoch(), std::move(effects)});
  state_->applied = state_->log.last_index();
}

void LeaderState::Read(Token token, ReadBy by, MonoUs now, Output* out) {
  const bool is_full = reads_.size() >= state_->options.held_max;
  if (is_full || state_->IsWitness()) {
    const Result why = is_full ? Result::kTooMany : Result::kTransferring;
    out->outcomes.push_back({state_->group, token, why, state_->term});
    return;
  }
  Wake(now);
  WaitingRead read{token, Round(0)};
  if (by == ReadBy::kRound || !lease_.Holds(now)) {
    // A round that is already under way may have been answered before this read came.
    read.round = lease_.round() + (state_->Has(PlantedBug::kRoundNotFresh) ? 0 : 1);
    round_wanted_ = true;
  }
  reads_.push_back(read);
}

RaftMessage LeaderState::GrantLease(const RaftMessage& ask, MonoUs now) {
  RaftMessage grant = state_->Reply(ask, RaftMessage::Kind::kLeaseGrant);
  const PeerProgress* const peer = peers_.Find(ask.from);
  if (peer == nullptr || !IsEstablished() || CanPropose() != Result::kOk ||
      transfer_.to.has_value())
    return grant;
  Wake(now);
  grant.transfer = holders_.TakeSlow(ask.from, now);
  const bool keeps_up = !grant.transfer && peer->flow == PeerProgress::Flow::kStream &&
                        peer->next > state_->log.last_index();
  if (!keeps_up || !lease_.Holds(now)) return grant;
  MonoUs until = std::min(now + LeaseHolders::kLeaseUsMax, lease_.until());
  if (state_->Has(PlantedBug::kCopyLeaseOutlastsLead)) until = now + 2 * state_->options.lease_us;
  grant.commit = LogIndex(holders_.Grant(ask.from, until));
  grant.index = state_->log.last_index();
  grant.hint = LogIndex(static_cast<uint64_t>(until - now));
  return grant;
}

// One round serves all reads that came before it; the next starts when it is confirmed.
void LeaderState::StartRoundForReads(MonoUs now, Output* out) {
  if (!round_wanted_ || lease_.confirmed() < lease_.round()) return;
  round_wanted_ = false;
  Beat(now, out);
}

void LeaderState::ReleaseReads(MonoUs now, Output* out) {
  size_t waiting_count = 0;
  for (size_t i = 0; i < reads_.size(); ++i) {
    WaitingRead read = reads_[i];
    if (read.round == Round(0) && !lease_.Holds(now)) {
      read.round = lease_.round() + 1;
      round_wanted_ = true;
    }
    if (IsEstablished() && read.round <= lease_.confirmed()) {
      out->outcomes.push_back(
          {state_->group, read.token, Result::kOk, state_->term, read.round == Round(0)});
    } else {
      reads_[waiting_count++] = read;
    }
  }
  while (reads_.size() > waiting_count) reads_.pop_back();
  StartRoundForReads(now, out);
}

}  // namespace torc::cluster
