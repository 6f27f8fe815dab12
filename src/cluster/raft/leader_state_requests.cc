// LeaderState: those who wait at the primary. Writes are held until enough copies exist, reads until
// what they show is committed and the primary has made sure that it still is one.

#include <algorithm>

#include "base/check.h"
#include "cluster/raft/leader_state.h"

namespace torc::cluster {

Result LeaderState::CanPropose() const {
  if (state_->IsWitness()) return Result::kTransferring;
  if (transfer_.to.has_value() && transfer_.is_paused) return Result::kTransferring;
  const bool is_full = waiting_.write_count() >= state_->options.held_max;
  return is_full ? Result::kTooMany : Result::kOk;
}

void LeaderState::Propose(Proposal proposal, MonoUs now, Output* out) {
  Wake(now);
  // What stands before it was applied or is about to be; the driver's execution came after that.
  state_->EmitApplies(out);
  const LogIndex index = state_->log.last_index() + 1;
  for (const uint64_t hash : proposal.key_hashes) in_flight_.Wrote(hash, index);
  if (proposal.all_keys) in_flight_.WroteAll(index);
  state_->log.Append(LogEntry{state_->term, LogEntry::Kind::kEffects, proposal.epoch, proposal.unit,
                              std::move(proposal.effects)});
  state_->applied = index;
  if (proposal.acks == Acks::kOne) {
    out->outcomes.push_back({state_->group, proposal.token, Result::kOk, index, state_->term});
    return;
  }
  waiting_.Add(proposal.acks, {index, proposal.token, false});
}

Result LeaderState::Retry(const UnitId& unit, LogIndex asked_at, Acks acks, Token token,
                          Output* out) {
  // Until an entry of this term is committed the log may still hold what will be given up.
  if (!IsEstablished()) return Result::kNotReady;
  if (state_->Has(PlantedBug::kRetryExecutedAgain)) return Result::kNone;
  const std::optional<LogIndex> index = state_->log.FindUnit(unit);
  if (!index.has_value()) {
    // The log no longer reaches back to when it was asked: it may have been there.
    return asked_at < state_->log.base_index() ? Result::kUnknown : Result::kNone;
  }
  if (*index <= state_->committed && acks != Acks::kAll) {
    out->outcomes.push_back({state_->group, token, Result::kDuplicate, *index, state_->term});
    return Result::kDuplicate;
  }
  waiting_.Add(acks, {*index, token, true});
  return Result::kDuplicate;
}

void LeaderState::Read(Token token, std::span<const uint64_t> key_hashes, ReadBy by, MonoUs now,
                       Output* out) {
  const bool is_full = waiting_.read_count() >= state_->options.held_max;
  if (is_full || state_->IsWitness()) {
    const Result why = is_full ? Result::kTooMany : Result::kTransferring;
    out->outcomes.push_back({state_->group, token, why, {}, state_->term});
    return;
  }
  Wake(now);
  WaitingRequests::Read read{token, start_, Round(0)};
  if (state_->Has(PlantedBug::kReadBeforeOwnTerm)) read.index = LogIndex(0);
  if (!state_->Has(PlantedBug::kReadIgnoresInFlight)) {
    read.index = std::max(read.index, in_flight_.LastWrite(key_hashes));
  }
  if (by == ReadBy::kRound || !lease_.Holds(now)) {
    // A round that is already under way may have been answered before this read came.
    read.round = lease_.round() + (state_->Has(PlantedBug::kRoundNotFresh) ? 0 : 1);
    round_wanted_ = true;
  }
  waiting_.Add(read);
}

// One round serves all reads that came before it; the next starts when it is confirmed.
void LeaderState::StartRoundForReads(MonoUs now, Output* out) {
  if (!round_wanted_ || lease_.confirmed() < lease_.round()) return;
  round_wanted_ = false;
  Beat(now, out);
}

void LeaderState::ReleaseWrites(Output* out) {
  const auto answer = [&](const WaitingRequests::Write& write) {
    const Result result = write.is_duplicate ? Result::kDuplicate : Result::kOk;
    out->outcomes.push_back({state_->group, write.token, result, write.index, state_->term});
  };
  waiting_.ReleaseCommitted(state_->committed, answer);
  if (waiting_.awaits_all()) waiting_.ReleaseEverywhere(MatchOfAllVoters(), answer);
}

void LeaderState::ReleaseReads(MonoUs now, Output* out) {
  if (waiting_.read_count() == 0) return;
  waiting_.ReleaseReads([&](WaitingRequests::Read* read) {
    bool by_lease = read->round == Round(0);
    if (by_lease && !lease_.Holds(now) && !state_->Has(PlantedBug::kLeaseNotRechecked)) {
      read->round = lease_.round() + 1;
      round_wanted_ = true;
      by_lease = false;
    }
    if (read->index > state_->committed) return false;
    if (!by_lease && read->round > lease_.confirmed()) return false;
    out->outcomes.push_back(
        {state_->group, read->token, Result::kOk, read->index, state_->term, by_lease});
    return true;
  });
  StartRoundForReads(now, out);
}

}  // namespace torc::cluster
