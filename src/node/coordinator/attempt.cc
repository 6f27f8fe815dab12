#include "node/coordinator/attempt.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/text.h"
#include "node/driver_bug.h"
#include "node/wire/txn_times.h"

namespace torc::cluster {
namespace {

// So few partitions are locked one by one; of more, growing batches are tried without waiting.
constexpr size_t kLockedSinglyMax = 4;
constexpr size_t kPreparedEarlyMax = 128;

size_t BytesOfWords(const Words& words) {
  constexpr size_t kWordBytes = 8;
  size_t bytes = 0;
  for (const std::string& word : words) bytes += word.size() + kWordBytes;
  return bytes;
}

// Keeps the strongest of each key.
void DropRepeatedLocks(LockRequest* locks) {
  auto& keys = locks->keys;
  std::ranges::sort(keys, std::greater());
  const auto is_same = [](const auto& a, const auto& b) { return a.first == b.first; };
  keys.erase(std::unique(keys.begin(), keys.end(), is_same), keys.end());
}

}  // namespace

void KnownLocks::Add(PartitionId partition, const LockRequest& locks) {
  LockRequest& known = partitions[partition];
  known.keys.insert(known.keys.end(), locks.keys.begin(), locks.keys.end());
  known.whole = std::max(known.whole, locks.whole);
}

Attempt::Attempt(Parts parts)
    : parts_(parts),
      time_(parts.link->state().shard().now()),
      keep_at_(parts.link->now() + kLockKeepUs) {
  for (auto& [partition, locks] : parts_.known->partitions) DropRepeatedLocks(&locks);
  if (!parts_.locks_first) return;
  for (const auto& [partition, locks] : parts_.known->partitions) unlocked_.push_back(partition);
  std::ranges::reverse(unlocked_);
  phase_ = Phase::kLocking;
  LockNext();
}

// --- Rounds

uint64_t Attempt::Add(PartitionId partition, Step step, LockRequest locks, std::string* answer) {
  Party& party = parties_[partition];
  TORC_CHECK(party.then != CallMessage::Then::kPrepare, "no step follows the last");
  if (party.next.steps.empty()) unsent_.push_back(partition);
  parts_.known->Add(partition, locks);
  for (auto& lock : locks.keys) {
    party.may_write |= lock.second == LockMode::kExclusive;
    party.next.locks.keys.push_back(std::move(lock));
  }
  party.next.locks.whole = std::max(party.next.locks.whole, locks.whole);
  party.may_write |= locks.whole == LockMode::kExclusive;
  const uint64_t number = ++last_serial_;
  if (!step.is_of_interest()) step.number = number;
  bytes_ += BytesOfWords(step.args);
  party.next.steps.push_back(std::move(step));
  party.answers.push_back(answer);
  return number;
}

void Attempt::AddForNode(NodeId node, Step step, Wait wait, std::string* answer) {
  CallNode({node, wait, answer, std::move(step)});
}

void Attempt::AddYield() {
  NoteProgress();
  const ShardState& state = parts_.link->state();
  const ShardAddress self{NodeId(state.map().own_id), static_cast<uint32_t>(state.index())};
  // The shard reads what it has sent to itself only in its next turn.
  node_calls_.emplace(++last_serial_, NodeCall{.node = self.node,
                                               .wait = Wait::kUntilSilent,
                                               .answer = nullptr,
                                               .step = {},
                                               .sent_at = parts_.link->now()});
  parts_.link->Send(
      self, {.kind = CallMessage::Kind::kNodeAnswer, .id = parts_.id, .serial = last_serial_});
}

void Attempt::AddForOwner(int slot, Step step, std::string* answer) {
  // A node that is only suspected might run it after the next one, and after later writes.
  CallNode({OwnerOf(slot), Wait::kUntilFailed, answer, std::move(step), slot});
}

NodeId Attempt::OwnerOf(int slot) const {
  const ShardState& state = parts_.link->state();
  const std::optional<uint16_t> owner = state.available.OwnerElsewhere(slot);
  return NodeId(owner ? state.map().nodes[*owner].id : state.map().own_id);
}

void Attempt::CallNode(NodeCall call) {
  if (BytesOfWords(call.step.args) > kTxnBytesMax) {
    bytes_ = SIZE_MAX / 2;
    return;
  }
  const ShardState& state = parts_.link->state();
  const ShardAddress to{call.node, static_cast<uint32_t>(state.index())};
  CallMessage message{
      .kind = CallMessage::Kind::kNodeCall, .id = parts_.id, .serial = ++last_serial_};
  if (call.step.op == Step::Op::kAvailable && call.node.value() != state.map().own_id) {
    message.steps.emplace_back(call.step).set_stall(parts_.link->LastStallOf(call.node));
  } else {
    message.steps.push_back(std::exchange(call.step, {}));
  }
  call.sent_at = parts_.link->now();
  node_calls_.emplace(last_serial_, std::move(call));
  parts_.link->Send(to, std::move(message));
}

void Attempt::Void(PartitionId partition, uint64_t number) {
  parties_.at(partition).next.voided.push_back(number);
}

bool Attempt::Request(PartitionId partition, Party* party, CallMessage::Kind kind) {
  const std::optional<ShardAddress> leader = parts_.link->LeaderOf(partition);
  if (!leader.has_value()) {
    Fail(State::kNoLeader);
    return false;
  }
  CallMessage message = std::exchange(party->next, {});
  message.kind = kind;
  message.id = parts_.id;
  message.partition = partition;
  message.serial = party->awaited = ++last_serial_;
  message.copies = parts_.copies;
  party->leader = leader->node;
  party->heard_at = parts_.link->now();
  ++awaited_count_;
  state_ = State::kRunning;
  parts_.link->Send(*leader, std::move(message));
  return true;
}

bool Attempt::RequestSteps(PartitionId partition, bool may_wait) {
  Party& party = parties_[partition];
  party.next.is_first = !std::exchange(party.is_held, true);
  party.next.may_wait = may_wait;
  // Commit asks every partition, but for a single one that was only read.
  const bool is_asked_again = parties_.size() > 1 || party.may_write;
  if (!parts_.holds_locks) {
    party.then = CallMessage::Then::kRelease;
  } else if (party.then != CallMessage::Then::kPrepare) {
    party.then = is_asked_again ? CallMessage::Then::kAnswer : CallMessage::Then::kConfirm;
  }
  party.next.then = party.then;
  party.next.now = is_one_request_ ? UnixMs() : time_;
  return Request(partition, &party, CallMessage::Kind::kRun);
}

// One that may write, and is led here if any such is.
std::optional<PartitionId> Attempt::ChooseEarlyPrimary() const {
  if (parties_.size() < 2 || unsent_.size() != parties_.size() || !parts_.holds_locks)
    return std::nullopt;
  const ShardState& state = parts_.link->state();
  const auto rank = [&](PartitionId partition) {
    return std::pair(parties_.at(partition).may_write, state.GroupOf(partition).leading.load());
  };
  const PartitionId best = std::ranges::max(unsent_, {}, rank);
  const auto [may_write, is_near] = rank(best);
  // With several secondaries, one's conflict wastes the intents of the others.
  const bool pays = parties_.size() == 2 || (is_near && !parts_.locks_first &&
                                             parties_.size() <= kPreparedEarlyMax && WorkUs() == 0);
  return may_write && pays ? std::optional(best) : std::nullopt;
}

// The primary has its locks. So when asked about an intent, it does not say "aborted" of a transaction
// that it has yet to hear of.
void Attempt::RequestSecondaries() {
  const PartitionId first = *std::exchange(early_primary_, std::nullopt);
  if (parties_.at(first).has_effects || IsPlanted(DriverBug::kPreparedBeforePrimary))
    primary_ = first;
  for (auto& [partition, party] : parties_) {
    if (partition == first) continue;
    if (primary_.has_value()) {
      party.next.other = first;
      party.then = CallMessage::Then::kPrepare;
    }
    if (!RequestSteps(partition, false)) return;
  }
}

void Attempt::Send(bool is_last) {
  if (bytes_ > kTxnBytesMax) return Fail(State::kTooLarge);
  early_primary_ = is_last ? ChooseEarlyPrimary() : std::nullopt;
  const bool is_next_in_order = unsent_.size() == 1 && parties_.rbegin()->first == unsent_[0] &&
                                !parties_.rbegin()->second.is_held;
  const bool may_wait = is_next_in_order || !parts_.holds_locks;
  is_one_request_ = is_last && is_next_in_order && parties_.size() == 1;
  if (!node_calls_.empty()) state_ = State::kRunning;
  if (early_primary_.has_value()) unsent_ = {*early_primary_};
  for (const PartitionId partition : std::exchange(unsent_, {})) {
    if (!RequestSteps(partition, may_wait)) return;
  }
  if (early_primary_.has_value() && IsPlanted(DriverBug::kPreparedBeforePrimary))
    RequestSecondaries();
}

void Attempt::LockNext() {
  if (conflict_.has_value()) {
    // Nothing has been read yet, so what is above the conflict can be given back and taken again.
    while (!parties_.empty() && parties_.rbegin()->first >= *conflict_) {
      auto party = parties_.extract(std::prev(parties_.end()));
      Release(party.key(), &party.mapped());
      unlocked_.push_back(party.key());
    }
    conflict_.reset();
    batch_count_ = 1;
  }
  if (unlocked_.empty()) {
    phase_ = Phase::kSteps;
    state_ = State::kIdle;
    time_ = parts_.link->state().shard().now();
    return;
  }
  const size_t count =
      unlocked_.size() <= kLockedSinglyMax ? 1 : std::min(batch_count_, unlocked_.size());
  batch_count_ = 2 * count;
  for (size_t i = 0; i < count; ++i) {
    const PartitionId partition = unlocked_.back();
    unlocked_.pop_back();
    parties_[partition].next.locks = parts_.known->partitions.at(partition);
    if (!RequestSteps(partition, count == 1)) return;
  }
}

void Attempt::Receive(CallMessage&& message) {
  if (state_ == State::kDeciding) return TakeDecision(message);
  if (state_ != State::kRunning) return;
  if (message.kind == CallMessage::Kind::kNodeAnswer) return TakeNodeAnswer(&message);
  const auto found = parties_.find(message.partition);
  if (found == parties_.end() || found->second.awaited == 0) return;
  found->second.heard_at = parts_.link->now();
  if (message.kind == CallMessage::Kind::kAnswer && message.serial == found->second.awaited) {
    TakeAnswer(&message, &found->second);
  }
}

void Attempt::TakeNodeAnswer(CallMessage* message) {
  auto call = node_calls_.find(message->serial);
  if (call == node_calls_.end()) return;
  if (message->verdict != CallMessage::Verdict::kLost || message->answers.empty()) {
    if (!message->answers.empty()) *call->second.answer = std::move(message->answers[0]);
    node_calls_.erase(call);
    return EndRound();
  }
  // It has refused the later steps too, which must stay in their order.
  const NodeId node = call->second.node;
  parts_.link->LastStallOf(node) = ParseUint64(message->answers[0]).value_or(Stalls::kUnknown);
  for (const uint64_t last = last_serial_; call != node_calls_.end() && call->first <= last;) {
    const auto each = call++;
    if (each->second.node == node && each->second.step.op == Step::Op::kAvailable)
      CallNode(std::move(node_calls_.extract(each).mapped()));
  }
}

void Attempt::TakeAnswer(CallMessage* message, Party* party) {
  using Verdict = CallMessage::Verdict;
  party->awaited = 0;
  --awaited_count_;
  if (message->verdict == Verdict::kConflict && phase_ == Phase::kLocking) {
    conflict_ = std::min(conflict_.value_or(message->partition), message->partition);
    return EndRound();
  }
  if (message->verdict == Verdict::kConflict) return Fail(State::kConflict);
  bytes_ += BytesOfWords(message->answers);
  for (TxnPart& part : message->parts) {
    for (const KeptEffect& effect : part.effects) bytes_ += BytesOfWords(effect.args);
    prepared_.push_back(std::move(part));
  }
  if (message->verdict == Verdict::kTooLarge && !message->answers.empty())
    return Fail(State::kUnreadable);
  if (message->verdict == Verdict::kTooLarge || bytes_ > kTxnBytesMax)
    return Fail(State::kTooLarge);
  if (message->verdict != Verdict::kOk || message->answers.size() != party->answers.size()) {
    return Fail(State::kNoLeader);
  }
  for (size_t i = 0; i < party->answers.size(); ++i) {
    *party->answers[i] = std::move(message->answers[i]);
  }
  party->answers.clear();
  if (phase_ == Phase::kSteps) party->has_effects = message->has_effects;
  // An intent that only keeps read locks makes a secondary too.
  if (phase_ == Phase::kPreparing) party->has_effects |= message->has_effects;
  const bool is_prepared =
      phase_ == Phase::kPreparing || party->then == CallMessage::Then::kPrepare;
  const bool has_let_go = is_prepared ? !party->has_effects : !parts_.holds_locks;
  if (has_let_go) party->is_held = false;
  // It has not logged its read locks, and another secondary may have got its locks only since.
  if (has_let_go && party->then == CallMessage::Then::kPrepare && parties_.size() > 2)
    return Fail(State::kConflict);
  EndRound();
}

void Attempt::EndRound() {
  if (awaited_count_ > 0 || !node_calls_.empty()) return;
  if (phase_ == Phase::kLocking) return LockNext();
  if (phase_ == Phase::kPreparing) return Decide();
  if (early_primary_.has_value()) return RequestSecondaries();
  state_ = State::kIdle;
}

// --- Commit

// Every partition confirms that it has held its locks up to now, after the last of them was granted.
// That is the instant at which the transaction has read.
void Attempt::Commit() {
  phase_ = Phase::kPreparing;
  if (primary_.has_value()) return Decide();  // the secondaries are prepared
  for (const auto& [partition, party] : parties_) {
    // The lead of this node's own partitions is known here for certain, and is nearest.
    const bool is_near = parts_.link->state().GroupOf(partition).leading;
    if (party.has_effects && (!primary_.has_value() || is_near)) primary_ = partition;
  }
  const bool is_confirmed =
      parties_.size() == 1 && parties_.begin()->second.then == CallMessage::Then::kConfirm;
  const bool needs_no_word = is_confirmed || !parts_.holds_locks ||
                             (!primary_.has_value() && IsPlanted(DriverBug::kReadsNotConfirmed));
  for (auto& [partition, party] : parties_) {
    if (partition == primary_) continue;
    if (needs_no_word) {
      Release(partition, &party);
      continue;
    }
    party.next.other = primary_.value_or(PartitionId());
    if (primary_.has_value()) party.next.parts.push_back({.partition = *primary_});
    if (!Request(partition, &party, CallMessage::Kind::kPrepare)) return;
  }
  if (awaited_count_ == 0) Decide();
}

void Attempt::Decide() {
  if (!primary_.has_value()) {
    state_ = State::kCommitted;
    return;
  }
  const MonoUs now = parts_.link->now();
  if (std::exchange(state_, State::kDeciding) != State::kDeciding) decided_at_ = now;
  keep_at_ = now + kLockKeepUs;
  CallMessage decide{.kind = CallMessage::Kind::kDecide,
                     .id = parts_.id,
                     .partition = *primary_,
                     .copies = parts_.copies,
                     .voided = parties_.at(*primary_).next.voided,
                     .parts = prepared_};
  for (const auto& [partition, party] : parties_) {
    if (party.has_effects && partition != *primary_) decide.secondaries.push_back(partition);
  }
  parts_.link->SendToLeader(std::move(decide));
}

void Attempt::TakeDecision(const CallMessage& message) {
  if (message.kind != CallMessage::Kind::kAnswer || message.serial != 0) return;
  const MonoUs now = parts_.link->now();
  if (message.verdict == CallMessage::Verdict::kOk) {
    state_ = State::kCommitted;
    parts_.link->Send(
        message.from,
        {.kind = CallMessage::Kind::kForget, .id = parts_.id, .partition = *primary_});
  } else if (message.verdict != CallMessage::Verdict::kLost) {
    if (IsPlanted(DriverBug::kDoubtTakenForAbort)) return Fail(State::kNoLeader);
    keep_at_ = std::min(keep_at_, now + kTxnRetryUs);
  } else if (now < decided_at_ + kDecisionTrustedUs) {
    Fail(State::kNoLeader);
  } else {
    state_ = State::kUnknown;
  }
}

// --- What goes wrong

void Attempt::Release(PartitionId partition, Party* party) {
  if (!std::exchange(party->is_held, false)) return;
  CallMessage release{.kind = CallMessage::Kind::kRelease, .id = parts_.id, .partition = partition};
  parts_.link->SendToLeader(std::move(release));
}

void Attempt::Abort() {
  if (state_ <= State::kRunning) Fail(State::kAborted);
}

void Attempt::Fail(State why) {
  for (auto& [partition, party] : parties_) Release(partition, &party);
  state_ = why;
}

// What coordinator or participant may need for the data that has travelled.
int64_t Attempt::WorkUs() const {
  return std::min(static_cast<int64_t>(std::min(bytes_, kTxnBytesMax) >> 20) * kWorkUsPerMb,
                  kWorkUsMax);
}

void Attempt::Keep(PartitionId partition) {
  parts_.link->SendToLeader({.kind = CallMessage::Kind::kKeep,
                             .id = parts_.id,
                             .partition = partition,
                             .serial = static_cast<uint64_t>(WorkUs())});
}

bool Attempt::ExtendsLeases() {
  if (std::exchange(extended_us_, WorkUs()) == WorkUs()) return false;
  for (const auto& [partition, party] : parties_) {
    if (party.is_held) Keep(partition);
  }
  return true;
}

void Attempt::Look() {
  const MonoUs now = parts_.link->now();
  if (state_ == State::kDeciding) {
    if (now >= decided_at_ + kTxnPatienceUs) state_ = State::kUnknown;
    if (state_ == State::kDeciding && now >= keep_at_) Decide();
    return;
  }
  if (state_ > State::kRunning) return;
  const bool keeps = now >= keep_at_;
  if (keeps) keep_at_ = now + kLockKeepUs;
  for (auto& [partition, party] : parties_) {
    if (!party.is_held) continue;
    const std::optional<ShardAddress> leader = parts_.link->LeaderOf(partition);
    const bool is_prepared =
        phase_ == Phase::kPreparing && partition != primary_ && party.awaited == 0;
    if (is_prepared) continue;
    if (!leader.has_value() || leader->node != party.leader) return Fail(State::kNoLeader);
    if (party.awaited != 0 && now >= party.heard_at + parts_.silence_us + WorkUs())
      return Fail(State::kSilent);
    if (keeps) Keep(partition);
  }
  LookAtNodes(now);
}

void Attempt::LookAtNodes(MonoUs now) {
  const std::vector<ClusterNodeView>& nodes = parts_.link->state().map().nodes;
  bool lacks_answer = false;
  std::vector<NodeCall> for_others;
  size_t ended = 0;
  for (auto next = node_calls_.begin(); next != node_calls_.end();) {
    NodeCall& call = next->second;
    const auto node = std::ranges::find(nodes, call.node.value(), &ClusterNodeView::id);
    const bool is_gone =
        node == nodes.end() || node->failed || (node->suspect && call.wait != Wait::kUntilFailed);
    if (!is_gone && now < call.sent_at + kNodeSilenceUs) {
      ++next;
      continue;
    }
    lacks_answer |= !is_gone && call.wait != Wait::kUntilSilent;
    if (call.slot != kNoSlot && call.step.op == Step::Op::kAvailable)
      for_others.push_back(std::move(call));
    next = node_calls_.erase(next);
    ++ended;
  }
  if (lacks_answer) return Fail(State::kNodeSilent);
  for (NodeCall& call : for_others) AddForOwner(call.slot, std::move(call.step), call.answer);
  if (ended > 0) EndRound();
}

}  // namespace torc::cluster
