#include "node/txn/participant.h"

#include <algorithm>

#include "base/text.h"
#include "command/dispatch/routing.h"
#include "command/pool/pool_writes.h"
#include "command/tier/readiness.h"
#include "command/tier/unread_keys.h"
#include "node/driver_bug.h"
#include "node/wire/call_keys.h"
#include "node/wire/txn_times.h"
#include "resp/errors.h"
#include "resp/resp_text.h"
#include "store/tier/keyspace_tier.h"

namespace torc::cluster {
namespace {

FetchPart FetchPartOfSteps(const CommandRegistry& commands, const std::vector<Step>& steps) {
  const auto needs_only_heads = [&](const Step& step) {
    const std::vector<std::string_view> argv = ViewsOf(step.args);
    const Command* const command =
        step.op == Step::Op::kCommand ? CommandOf(commands, argv) : nullptr;
    return command != nullptr && FetchPartOf(*command, argv) == FetchPart::kHead;
  };
  return !steps.empty() && std::ranges::all_of(steps, needs_only_heads) ? FetchPart::kHead
                                                                        : FetchPart::kValue;
}

bool GrowsFullPool(const ShardState& state, const Step& step) {
  const Services& services = state.services();
  if (!services.keyspace->pools().is_pressed() || step.args.empty()) return false;
  const std::vector<std::string_view> argv = ViewsOf(step.args);
  const Command* const command = CommandOf(*state.parts.commands, argv);
  return command != nullptr && !RefusalOfFullPool(services, step.db, *command, argv).empty();
}

}  // namespace

Participant::Participant(CallLink* link, Scratch* scratch)
    : link_(link), scratch_(scratch), store_(&link->state()), interests_(&link->state()) {
  using enum CallMessage::Kind;
  const auto receive = [this](CallMessage&& message) { Receive(std::move(message)); };
  link->Serve({kRun, kKeep, kPrepare, kRelease, kForget, kRefresh, kDrop, kAsk, kApplied},
              {.is_for_partition = true}, receive);
  // A commit may concern clients of other shards: those that are blocked on a key, or have it in a cache.
  const auto is_observed = [this](const CallMessage& /*commit*/) {
    return AnybodyObserves(state().services());
  };
  link->Serve({kDecide, kCommit}, {.is_for_partition = true, .needs_all_shards = is_observed},
              receive);
  link->Serve<WaitRenewal>({.is_for_partition = true},
                           [this](ShardAddress from, WaitRenewal&& renewal) {
                             if (Serves(renewal.partition)) interests_.Renew(from, renewal);
                           });
}

// A unit in the middle of a hand-over would end the term.
bool Participant::Serves(PartitionId partition) const {
  return partition.value() < state().groups.size() && &state().Of(partition) == &state() &&
         state().GroupOf(partition).leading && !state().groups.paused().Has(partition);
}

// A majority at least: other partitions act on what this one says.
WriteCopies Participant::CopiesOf(const CallMessage& request) const {
  const bool is_configured = request.copies == WriteCopies::kConfigured;
  return std::max(is_configured ? *state().parts.write_copies : request.copies, WriteCopies::kMost);
}

CallMessage Participant::AnswerTo(const CallMessage& request, CallMessage::Verdict verdict) {
  return {.kind = CallMessage::Kind::kAnswer,
          .id = request.id,
          .partition = request.partition,
          .serial = request.serial,
          .verdict = verdict};
}

void Participant::Answer(const CallMessage& request, CallMessage::Verdict verdict) {
  link_->Send(request.from, AnswerTo(request, verdict));
}

void Participant::AnswerWhenSafe(const CallMessage& request, CallMessage&& answer) {
  const bool writes =
      request.kind != CallMessage::Kind::kRun || request.then == CallMessage::Then::kPrepare;
  link_->SendWhenSafe(request.partition, writes ? CopiesOf(request) : WriteCopies::kMost,
                      request.from, std::move(answer));
}

void Participant::Receive(CallMessage&& message) {
  using Kind = CallMessage::Kind;
  const Kind kind = message.kind;
  if (kind == Kind::kKeep) return Keep(message);
  if (kind == Kind::kRefresh) return interests_.Refresh(message.partition, message.id);
  if (kind == Kind::kDrop) return interests_.Drop(message.partition, message.id);
  if (kind == Kind::kRelease) return Abort(message);
  if (kind == Kind::kForget || kind == Kind::kApplied) return NoteForDecision(message);
  if (!Serves(message.partition)) {
    if (kind != Kind::kAsk && kind != Kind::kCommit)
      Answer(message, CallMessage::Verdict::kNotLeader);
    return;
  }
  if (kind == Kind::kPrepare) return Prepare(message, AnswerTo(message, CallMessage::Verdict::kOk));
  if (kind == Kind::kDecide) return Decide(message);
  if (kind == Kind::kCommit) return Commit(message);
  if (kind == Kind::kAsk) return AnswerAsk(message);
  Enqueue(std::move(message));
}

LockSet Participant::LockSetOf(const LockRequest& request) const {
  LockSet locks;
  locks.AddWhole(request.whole);
  for (const auto& [key, mode] : request.keys) {
    locks.Add(state().keyspace().HashOf(key), mode);
  }
  return locks;
}

void Participant::Enqueue(CallMessage&& message) {
  LockSet locks = LockSetOf(message.locks);
  const PartitionId partition = message.partition;
  queues_[partition].push_back({std::move(message), std::move(locks), link_->now() + kLockLeaseUs});
  changed_.insert(partition);
}

void Participant::Keep(const CallMessage& message) {
  const auto work_us = static_cast<int64_t>(std::min<uint64_t>(message.serial, kWorkUsMax));
  const MonoUs until = link_->now() + kLockLeaseUs + work_us;
  const auto hold = holds_.find({message.partition, message.id});
  if (hold != holds_.end() && !hold->second.primary.has_value()) hold->second.due = until;
  const auto queue = queues_.find(message.partition);
  if (queue == queues_.end()) return;
  for (Request& request : queue->second) {
    if (request.message.id != message.id) continue;
    request.until = until;
    link_->Send(
        message.from,
        {.kind = CallMessage::Kind::kWaiting, .id = message.id, .partition = message.partition});
  }
}

void Participant::GrantWaiting() {
  for (const PartitionId partition : state().locks.EndCourtesy()) changed_.insert(partition);
  while (!changed_.empty()) Grant(changed_.extract(changed_.begin()).value());
}

bool Participant::IsPaused(bool writes) const {
  const PauseState& pause = state().shard().pause();
  return pause.ActiveAt(state().shard().now()) && (writes || pause.mode == PauseMode::kAll);
}

// Like a client's command it waits for room in the write window, and for the end of CLIENT PAUSE.
bool Participant::MustHoldBack(const CallMessage& request) {
  size_t growth_bytes = 0;
  for (const Step& step : request.steps) {
    if (!step.checks_memory) continue;
    for (const std::string& arg : step.args) growth_bytes += arg.size();
  }
  if (growth_bytes > 0 && !state().post.window().Admits(growth_bytes)) return true;
  const auto writes = [](const auto& key) { return key.second == LockMode::kExclusive; };
  return IsPaused(request.locks.whole == LockMode::kExclusive ||
                  std::ranges::any_of(request.locks.keys, writes));
}

bool Participant::AwaitsTier(const CallMessage& request) {
  const Keyspace& keyspace = state().keyspace();
  KeyspaceTier* const tier = keyspace.tier();
  if (tier == nullptr) return false;
  bool waits = false;
  const FetchPart part = FetchPartOfSteps(*state().parts.commands, request.steps);
  ReadSample& sample = tier->reads().sample();
  const auto want = [&](DbIndex db, std::string_view text, LockMode mode) {
    const KeyRef key = keyspace.Ref(text);
    const FetchCause cause = mode == LockMode::kShared ? FetchCause::kRead : FetchCause::kOther;
    waits |= tier->reads().Want(db, key, cause, part) == ColdReads::Need::kWait;
    if (mode == LockMode::kShared && sample.TakeCall()) tier->reads().Sample(db, key, &sample);
  };
  for (const DbIndex db : keyspace.NonEmptyDatabases()) {
    for (const auto& [key, mode] : request.locks.keys) want(db, key, mode);
  }
  for (const Step& step : request.steps) {
    if (step.is_of_interest() && !step.args.empty()) want(step.db, step.args[0], LockMode::kNone);
    waits |= step.checks_memory && !IsFull() && tier->spiller().HoldsWriters();
    if (step.op != Step::Op::kList || step.args.size() < 2) continue;
    uint64_t count = ParseUint64(step.args[1]).value_or(1);
    waits |= AwaitsWalk(state().services(), step.db, request.partition,
                        ParseUint64(step.args[0]).value_or(0), &count);
  }
  tier->reads().Submit();
  if (waits) awaiting_tier_.insert(request.partition);
  return waits;
}

// First come, first served among those whose locks conflict.
void Participant::Grant(PartitionId partition) {
  auto queue = queues_.extract(partition);
  if (queue.empty()) return;
  LockSet ahead;
  queue.mapped().remove_if([&](Request& request) {
    const CallMessage& message = request.message;
    const bool is_holder = holds_.contains({partition, message.id});
    if (!Serves(partition) || (!is_holder && !message.is_first)) {
      Answer(message,
             Serves(partition) ? CallMessage::Verdict::kLost : CallMessage::Verdict::kNotLeader);
      return true;
    }
    // Other secondaries may have their intents, and a backup waits until those are gone.
    if (message.then == CallMessage::Then::kPrepare && IsPaused(true)) {
      Answer(message, CallMessage::Verdict::kConflict);
      return true;
    }
    if (AwaitsTier(message) || MustHoldBack(message)) return false;
    const bool conflicts = state().locks.Conflicts(partition, message.id, request.locks) ||
                           (!is_holder && request.locks.Conflicts(ahead));
    if (!conflicts || IsPlanted(DriverBug::kLocksIgnored)) {
      if (request.waits_since.has_value()) {
        state().shared().lock_wait_us +=
            static_cast<uint64_t>(link_->now().value() - request.waits_since->value());
      }
      Run(message, request.locks);
      return true;
    }
    if (message.may_wait) {
      if (!request.waits_since.has_value()) request.waits_since = link_->now();
      ahead.Merge(request.locks);
      return false;
    }
    Answer(message, CallMessage::Verdict::kConflict);
    return true;
  });
  if (!queue.mapped().empty()) queues_.insert(std::move(queue));
}

bool Participant::IsFull() {
  Eviction& eviction = state().shard().eviction();
  if (!eviction.limited()) return false;
  const bool is_full = eviction.MakeRoom(0) == Eviction::Outcome::kFull;
  eviction.EndCommand();
  return is_full;
}

void Participant::Void(const CallMessage& request, Hold* hold) {
  if (request.voided.empty()) return;
  const std::set<uint64_t> voided(request.voided.begin(), request.voided.end());
  const auto is_void = [&](const PendingEffect& effect) { return voided.contains(effect.step); };
  if (std::erase_if(hold->effects, is_void) > 0) hold->tried.reset();
}

// A locked key does not expire, so one that is past its time goes before it is locked.
void Participant::ExpireKeysOf(const CallMessage& request) {
  Keyspace& keyspace = state().keyspace();
  const UnixMs now = state().shard().now();
  for (const DbIndex db : keyspace.NonEmptyDatabases()) {
    if (keyspace.usage().ExpiryCount(db) == 0) continue;
    for (const auto& [key, mode] : request.locks.keys) {
      const KeyRef ref = keyspace.Ref(key);
      if (UnreadFactsOf(keyspace, db, ref, now).has_value()) continue;
      const Keyspace::Found found = keyspace.Peek(db, ref);
      if (ref.partition != request.partition || !found || !found.entry->ExpiredAt(now)) continue;
      keyspace.Find(db, ref, now);
    }
  }
}

void Participant::Run(const CallMessage& request, const LockSet& locks) {
  const Name name{request.partition, request.id};
  const MonoUs now = link_->now();
  const UnixMs time = request.now == UnixMs() ? state().shard().now() : request.now;
  Hold& hold = holds_.try_emplace(name, Hold{time, now}).first->second;
  hold.now = time;
  hold.due = std::max(hold.due, now + kLockLeaseUs);
  Void(request, &hold);
  ExpireKeysOf(request);
  hold.asked.keys.insert(hold.asked.keys.end(), request.locks.keys.begin(),
                         request.locks.keys.end());
  hold.asked.whole = std::max(hold.asked.whole, request.locks.whole);
  const LockSet& held = state().locks.Grant(request.partition, request.id, locks, now);
  const bool is_full = std::ranges::any_of(request.steps, &Step::checks_memory) && IsFull();
  CallMessage answer = AnswerTo(request, CallMessage::Verdict::kOk);
  size_t answer_bytes = 0;
  bool is_unreadable = false;
  if (!request.steps.empty()) {
    Trial trial(
        {&state(), scratch_, request.partition, hold.now, &held, &hold.effects, &hold.tried});
    for (const Step& step : request.steps) {
      if (step.checks_memory && (is_full || GrowsFullPool(state(), step))) {
        answer.answers.push_back(EncodedError(errors::kOom));
      } else {
        answer.answers.push_back(step.is_of_interest() ? interests_.Run(request, step)
                                                       : trial.Run(step));
      }
      answer_bytes += trial.has_too_large_reply() ? kTxnBytesMax + 1 : answer.answers.back().size();
      is_unreadable = trial.has_failed();
      if (answer_bytes > kTxnBytesMax || is_unreadable) break;
    }
  }
  if (answer_bytes > kTxnBytesMax || is_unreadable)
    answer = AnswerTo(request, CallMessage::Verdict::kTooLarge);
  if (is_unreadable) answer.answers = {std::string(kUnreadableKeyError)};
  answer.has_effects = !hold.effects.empty();
  hold.has_read_tail |= !request.steps.empty() && MayReadTail(request);
  // Without effects it may give up its locks elsewhere as soon as it has this answer. A reader of
  // copies could then see a later write there, and still miss what the transaction has seen here.
  const bool awaits_commit = !answer.has_effects && std::exchange(hold.has_read_tail, false) &&
                             !IsPlanted(DriverBug::kUncommittedReadAnswered);
  EndRun(request, std::move(answer), awaits_commit);
}

bool Participant::MayReadTail(const CallMessage& request) const {
  const GroupTail& tail = state().GroupOf(request.partition).tail;
  const auto is_in_tail = [&](const auto& lock) { return tail.MayHaveChanged(lock.first); };
  return !tail.empty() && (request.locks.whole != LockMode::kNone ||
                           std::ranges::any_of(request.locks.keys, is_in_tail));
}

void Participant::EndRun(const CallMessage& request, CallMessage&& answer, bool awaits_commit) {
  using Then = CallMessage::Then;
  if (request.then == Then::kPrepare && answer.verdict == CallMessage::Verdict::kOk) {
    changed_.insert(request.partition);  // it may give its locks up
    return Prepare(request, std::move(answer));
  }
  if (request.then == Then::kRelease) EraseHold({request.partition, request.id});
  // Locks alone tell nothing, and whatever follows finds out if they are lost.
  if (!awaits_commit && (request.steps.empty() || request.then == Then::kAnswer))
    return link_->Send(request.from, std::move(answer));
  AnswerWhenSafe(request, std::move(answer));
}

void Participant::EraseHold(const Name& name) {
  const auto hold = holds_.extract(name);
  if (!hold.empty() && hold.mapped().primary.has_value()) --state().shared().intents;
  state().locks.Release(name.first, name.second);
}

void Participant::Unlock(const Name& name) {
  EraseHold(name);
  const auto queue = queues_.find(name.first);
  if (queue == queues_.end()) return;
  queue->second.remove_if(
      [&](const Request& request) { return request.message.id == name.second; });
  changed_.insert(name.first);
}

void Participant::HandOver(PartitionId partition) {
  std::string handed = interests_.InterestsToHand(partition);
  if (handed.empty()) return;
  store_.LogHandedInterests(partition, handed);
  // The lead may come back before anybody else has served.
  state().GroupOf(partition).handed_interests = std::move(handed);
  // No client's reply is to wait for it.
  state().replies.touched().EraseIf([=](PartitionId touched) { return touched == partition; });
}

void Participant::Follow(PartitionId partition) {
  const auto is_there = [=](const auto& named) { return named.first.first == partition; };
  while (true) {
    const auto hold = holds_.lower_bound({partition, {}});
    if (hold == holds_.end() || !is_there(*hold)) break;
    EraseHold(Name(hold->first));
  }
  std::erase_if(decisions_, is_there);
  interests_.DropAll(partition);
  // Its requests are answered, and none is left for a later term.
  auto queue = queues_.extract(partition);
  if (queue.empty()) return;
  for (const Request& request : queue.mapped()) {
    PostCall(&state(), request.message.from,
             AnswerTo(request.message, CallMessage::Verdict::kNotLeader));
  }
}

void Participant::Look() {
  const MonoUs now = link_->now();
  std::vector<Name> silent;
  for (auto& [name, hold] : holds_) {
    if (now < hold.due) continue;
    if (!hold.primary.has_value()) {
      silent.push_back(name);
    } else if (IsPlanted(DriverBug::kIntentExpires)) {
      silent.push_back(name);
    } else {
      hold.due = now + kInDoubtUs;
      link_->SendToLeader({.kind = CallMessage::Kind::kAsk,
                           .id = name.second,
                           .partition = *hold.primary,
                           .other = name.first});
    }
  }
  for (const Name& name : silent) Unlock(name);
  for (auto& [partition, queue] : queues_) {
    queue.remove_if([=](const Request& request) { return request.until <= now; });
    changed_.insert(partition);
  }
  state().locks.RemindWaiting();
  LookAtDecisions(now);
  if (now < interests_at_) return;
  interests_at_ = now + kWaitRenewUs;
  interests_.DropSilent(now);
}

}  // namespace torc::cluster
