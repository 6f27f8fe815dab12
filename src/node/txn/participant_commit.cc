// Participant: two-phase commit. Secondaries log their effects as intents; the primary's log entry
// with its own effects and the decision is the commit.

#include <algorithm>
#include <utility>

#include "node/driver_bug.h"
#include "node/txn/participant.h"
#include "node/wire/txn_times.h"

namespace torc::cluster {

std::vector<KeptEffect> Participant::TakeEffects(Hold* hold) {
  std::vector<KeptEffect> effects;
  effects.reserve(hold->effects.size());
  for (PendingEffect& pending : hold->effects) effects.push_back(std::move(pending.effect));
  hold->effects.clear();
  hold->tried.reset();
  return effects;
}

LockSet Participant::LocksOfEffects(const Hold& hold) const {
  LockSet locks;
  for (const auto& [step, effect] : hold.effects) {
    if (IsOfWholePartition(effect.args[0])) locks.AddWhole(LockMode::kExclusive);
    for (const CallKey& key : KeysOfEffect(*state().parts.commands, effect)) {
      locks.Add(state().keyspace().HashOf(key.text), LockMode::kExclusive);
    }
  }
  return locks;
}

LockRequest Participant::TakeReads(Hold* hold) const {
  LockSet covered = LocksOfEffects(*hold);
  LockRequest reads{.whole = std::min(hold->asked.whole, LockMode::kShared)};
  for (auto& [key, mode] : std::exchange(hold->asked.keys, {})) {
    const uint64_t hash = state().keyspace().HashOf(key);
    if (covered.keys().contains(hash)) continue;
    covered.Add(hash, LockMode::kShared);
    reads.keys.emplace_back(std::move(key), LockMode::kShared);
  }
  return reads;
}

void Participant::Lead(PartitionId partition) {
  const MonoUs now = link_->now();
  interests_.Adopt(partition, std::exchange(state().GroupOf(partition).handed_interests, {}));
  for (TxnRecord& record : store_.RecordsOf(partition)) {
    const Name name{partition, record.id};
    if (!record.primary.has_value()) {
      if (!IsPlanted(DriverBug::kDecisionNotRestored)) AddDecision(partition, record);
      continue;
    }
    if (IsPlanted(DriverBug::kIntentNotRestored)) continue;
    Hold& hold = holds_[name] = {.now = {}, .due = now, .primary = record.primary};
    ++state().shared().intents;
    for (KeptEffect& effect : record.effects) hold.effects.push_back({0, std::move(effect)});
    LockSet locks = LocksOfEffects(hold);
    if (!IsPlanted(DriverBug::kReadLocksNotRestored))
      locks.Merge(LockSetOf(store_.ReadsOf(partition, record.id)));
    if (!IsPlanted(DriverBug::kIntentNotLocked))
      state().locks.Grant(partition, record.id, locks, now);
    state().locks.NotePrepared(partition, record.id, now);
  }
}

void Participant::Prepare(const CallMessage& request, CallMessage answer) {
  const Name name{request.partition, request.id};
  const auto found = holds_.find(name);
  if (found == holds_.end()) {
    const bool passes = IsPlanted(DriverBug::kPrepareWithoutLocks);
    return Answer(request, passes ? CallMessage::Verdict::kOk : CallMessage::Verdict::kLost);
  }
  Hold& hold = found->second;
  Void(request, &hold);
  const bool has_primary = request.kind == CallMessage::Kind::kRun || !request.parts.empty();
  const bool keeps_reads = has_primary && !IsPlanted(DriverBug::kReadLocksGivenUp);
  const LockRequest reads = keeps_reads ? TakeReads(&hold) : LockRequest();
  answer.has_effects = !hold.effects.empty() || !reads.empty();
  if (!answer.has_effects) {
    Unlock(name);
  } else if (IsPaused(true)) {
    // It begins again, and waits for its locks. So a backup finds a moment without intents.
    return Answer(request, CallMessage::Verdict::kConflict);
  } else {
    TxnRecord intent{.id = request.id, .primary = request.other, .effects = TakeEffects(&hold)};
    store_.Write(request.partition, {}, &intent, TakeSettled(request.partition, link_->now()),
                 reads);
    if (state().shared().changes.is_on() && !intent.effects.empty()) {
      TxnPart& part = answer.parts.emplace_back(TxnPart{.partition = request.partition});
      for (const KeptEffect& effect : intent.effects)
        part.effects.push_back({effect.db, effect.args});
    }
    for (KeptEffect& effect : intent.effects) hold.effects.push_back({0, std::move(effect)});
    if (!std::exchange(hold.primary, request.other)) ++state().shared().intents;
    state().locks.NotePrepared(request.partition, request.id, link_->now());
    hold.due = link_->now() + kInDoubtUs;
  }
  if (IsPlanted(DriverBug::kPrepareNotHeld)) return link_->Send(request.from, std::move(answer));
  AnswerWhenSafe(request, std::move(answer));
}

void Participant::AddDecision(PartitionId partition, const TxnRecord& record) {
  Decision& decision = decisions_[{partition, record.id}];
  decision = {.unapplied = {record.secondaries.begin(), record.secondaries.end()},
              .due = link_->now(),
              .kept_until = link_->now() + kDecisionKeptUs};
  for (const TxnPart& part : record.parts) decision.carried.insert(part.partition);
}

// It may come any number of times, in any term.
void Participant::Decide(const CallMessage& request) {
  const Name name{request.partition, request.id};
  if (const auto found = holds_.find(name); found != holds_.end()) {
    Void(request, &found->second);
    const TxnRecord record{
        .id = request.id, .secondaries = request.secondaries, .parts = request.parts};
    store_.Write(request.partition, TakeEffects(&found->second), &record,
                 TakeSettled(request.partition, link_->now()));
    Unlock(name);
    AddDecision(request.partition, record);
    SendCommits(name, &decisions_[name]);
    ServeBlocked();
  }
  const bool is_committed = decisions_.contains(name);
  AnswerWhenSafe(request, AnswerTo(request, is_committed ? CallMessage::Verdict::kOk
                                                         : CallMessage::Verdict::kLost));
}

CallMessage Participant::CommitFor(PartitionId secondary, const Name& name,
                                   const Decision& decision) {
  CallMessage commit{.kind = CallMessage::Kind::kCommit,
                     .id = name.second,
                     .partition = secondary,
                     .other = name.first};
  if (decision.carried.contains(secondary)) commit.parts.push_back({.partition = name.first});
  return commit;
}

void Participant::SendCommits(const Name& name, Decision* decision) {
  decision->due = link_->now() + kInDoubtUs;
  for (const PartitionId secondary : decision->unapplied) {
    const std::optional<ShardAddress> leader = link_->LeaderOf(secondary);
    if (!leader.has_value()) continue;
    CallMessage commit = CommitFor(secondary, name, *decision);
    if (IsPlanted(DriverBug::kCommitNotHeld)) {
      link_->Send(*leader, std::move(commit));
    } else {
      link_->SendWhenSafe(name.first, WriteCopies::kMost, *leader, std::move(commit));
    }
  }
}

void Participant::Commit(const CallMessage& message) {
  const Name name{message.partition, message.id};
  if (const auto found = holds_.find(name); found != holds_.end()) {
    // For CHANGES alone: the same unit erases it.
    const TxnRecord told{.id = message.id, .primary = message.other, .parts = message.parts};
    store_.Write(message.partition, TakeEffects(&found->second),
                 told.parts.empty() ? nullptr : &told, {&message.id, 1});
    Unlock(name);
    ServeBlocked();
  }
  CallMessage applied{.kind = CallMessage::Kind::kApplied,
                      .id = message.id,
                      .partition = message.other,
                      .other = message.partition};
  if (IsPlanted(DriverBug::kAppliedNotHeld)) return link_->Send(message.from, std::move(applied));
  link_->SendWhenSafe(message.partition, WriteCopies::kMost, message.from, std::move(applied));
}

void Participant::Abort(const CallMessage& message) {
  const Name name{message.partition, message.id};
  const auto found = holds_.find(name);
  if (found != holds_.end() && found->second.primary.has_value()) {
    if (!Serves(message.partition)) return;  // the next leader asks
    store_.Write(message.partition, {}, nullptr, {&message.id, 1});
  }
  Unlock(name);
}

// Without locks and decision the transaction can never commit: kDecide needs the one or the other,
// and no later term gets the locks.
void Participant::AnswerAsk(const CallMessage& message) {
  const Name name{message.partition, message.id};
  if (holds_.contains(name) && !IsPlanted(DriverBug::kAbortWhileLocked)) return;
  CallMessage outcome{.kind = CallMessage::Kind::kRelease,
                      .id = message.id,
                      .partition = message.other,
                      .other = message.partition};
  if (const auto found = decisions_.find(name); found != decisions_.end()) {
    outcome = CommitFor(message.other, name, found->second);
  }
  link_->SendWhenSafe(message.partition, WriteCopies::kMost, message.from, std::move(outcome));
}

void Participant::NoteForDecision(const CallMessage& message) {
  const auto found = decisions_.find({message.partition, message.id});
  if (found == decisions_.end()) return;
  Decision& decision = found->second;
  if (message.kind == CallMessage::Kind::kApplied) {
    decision.unapplied.erase(message.other);
    if (!IsPlanted(DriverBug::kForgottenEarly)) return;
  }
  decision.kept_until = MonoUs(INT64_MIN);
}

void Participant::ServeBlocked() {
  const Services& services = state().services();
  if (services.process->exclusive) services.dispatcher->ServeGone();
}

std::vector<TxnId> Participant::TakeSettled(PartitionId partition, MonoUs now) {
  std::vector<TxnId> settled;
  auto next = decisions_.lower_bound({partition, {}});
  while (next != decisions_.end() && next->first.first == partition) {
    const bool is_settled = next->second.unapplied.empty() && next->second.kept_until <= now;
    if (is_settled) settled.push_back(next->first.second);
    next = is_settled ? decisions_.erase(next) : std::next(next);
  }
  return settled;
}

// A settled decision goes with its partition's next record, or after a while in a unit of its own.
void Participant::LookAtDecisions(MonoUs now) {
  std::set<PartitionId> untouched;
  for (auto& [name, decision] : decisions_) {
    if (now < decision.due || !Serves(name.first)) continue;
    if (!decision.unapplied.empty()) {
      SendCommits(name, &decision);
    } else if (now >= std::max(decision.kept_until, decision.due + kSettledUs)) {
      untouched.insert(name.first);
    }
  }
  for (const PartitionId partition : untouched) {
    store_.Write(partition, {}, nullptr, TakeSettled(partition, now));
  }
  // No client's reply is to wait for these.
  state().replies.touched().EraseIf(
      [&](PartitionId partition) { return untouched.contains(partition); });
}

}  // namespace torc::cluster
