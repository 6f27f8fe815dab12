#include "node/txn/key_interests.h"

#include <algorithm>
#include <set>

#include "node/driver_bug.h"
#include "node/wire/txn_times.h"

namespace torc::cluster {

KeyInterests::~KeyInterests() {
  for (const auto& [name, interest] : interests_) {
    for (const auto& [key, watch] : interest.watches) keyspace().watches().End(watch);
  }
  if (!waiters_.empty()) state_->shard().feed().Remove(this);
}

std::string KeyInterests::Run(const CallMessage& request, const Step& step) {
  if (step.args.empty() || keyspace().Ref(step.args[0]).partition != request.partition) return "0";
  const Name name{request.partition, {request.id.origin, step.number}};
  const Key key{step.db, step.args[0]};
  const UnixMs now = state_->shard().now();
  if (step.op == Step::Op::kCheckWatch) {
    const auto interest = interests_.find(name);
    if (interest == interests_.end()) return "0";
    const auto watch = interest->second.watches.find(key);
    const bool holds = watch != interest->second.watches.end() &&
                       !keyspace().watches().Changed(watch->second, now);
    return holds ? "1" : "0";
  }
  if (step.op == Step::Op::kAwait) return Await(request, step) ? "1" : "0";
  Interest& interest = interests_[name];
  interest.until = state_->now() + kWatchLeaseUs;
  Watch(key, &interest);
  return "1";
}

bool KeyInterests::Exists(const Key& key) const {
  return static_cast<bool>(keyspace().Peek(key.first, keyspace().Ref(key.second)));
}

KeyInterests::Waiter& KeyInterests::Enqueue(const Key& key, const Waiter& waiter) {
  Interest& interest = interests_[waiter.name];
  interest.until = state_->now() + kWaitLeaseUs;
  const auto [wait, is_new] = interest.waits.try_emplace(key);
  if (is_new) {
    if (waiters_.empty()) state_->shard().feed().Add(this);
    std::list<Waiter>& waiters = waiters_[key];
    wait->second = waiters.insert(waiters.end(), waiter);
  }
  return *wait->second;
}

bool KeyInterests::Await(const CallMessage& request, const Step& step) {
  const Key key{step.db, step.args[0]};
  Waiter& waiter = Enqueue(key, {.name = {request.partition, {request.id.origin, step.number}},
                                 .client = request.from,
                                 .takes = step.args.back() == "1"});
  waiter.is_woken = false;
  if (!waiter.takes) return true;
  // Its turn outlasts this attempt, which may yet fail at the lock of another key.
  if (!Exists(key)) waiter.turn_until.reset();
  return IsTurnOf(waiter, key);
}

bool KeyInterests::IsTurnOf(const Waiter& waiter, const Key& key) const {
  const Waiter& first = *std::ranges::find(waiters_.at(key), true, &Waiter::takes);
  return &first == &waiter || !first.turn_until.has_value() || state_->now() >= *first.turn_until;
}

std::string KeyInterests::InterestsToHand(PartitionId partition) const {
  // More would hold up the hand-over.
  constexpr size_t kHandedBytesMax = size_t{1} << 20;
  constexpr size_t kHandedOverheadBytes = 24;
  const UnixMs now = state_->shard().now();
  HandedInterests handed;
  std::set<Key> awaited;
  size_t bytes = 0;
  const auto fits = [&bytes](const Key& key) {
    bytes += key.second.size() + kHandedOverheadBytes;
    return bytes <= kHandedBytesMax;
  };
  for (auto next = interests_.lower_bound({partition, {}});
       next != interests_.end() && next->first.first == partition; ++next) {
    for (const auto& [key, waiter] : next->second.waits) awaited.insert(key);
    for (const auto& [key, watch] : next->second.watches) {
      if (keyspace().watches().Changed(watch, now) && !IsPlanted(DriverBug::kChangedWatchHanded))
        continue;
      if (!fits(key)) break;
      handed.watches.push_back({next->first.second, key.first, key.second, watch.existed});
    }
  }
  for (const Key& key : awaited) {
    for (const Waiter& waiter : waiters_.at(key)) {
      if (waiter.takes && fits(key))
        handed.waiters.push_back({waiter.name.second, key.first, key.second, waiter.client});
    }
  }
  return handed == HandedInterests() ? std::string() : EncodeHandedInterests(handed);
}

void KeyInterests::Adopt(PartitionId partition, std::string_view encoded) {
  const UnixMs now = state_->shard().now();
  HandedInterests handed = DecodeHandedInterests(encoded).value_or(HandedInterests());
  for (HandedWatch& each : handed.watches) {
    const Keyspace::Found found = keyspace().Peek(each.db, keyspace().Ref(each.key));
    if (static_cast<bool>(found) != each.existed || (found && found.entry->ExpiredAt(now)))
      continue;
    Interest& interest = interests_[{partition, each.id}];
    interest.until = state_->now() + kWatchLeaseUs;
    Watch({each.db, std::move(each.key)}, &interest);
  }
  for (HandedWaiter& each : handed.waiters) {
    const Key key{each.db, std::move(each.key)};
    Enqueue(key, {.name = {partition, each.id}, .client = each.client, .takes = true});
    if (Exists(key)) WakeFirstTaker(&waiters_.at(key));
  }
}

void KeyInterests::Watch(const Key& key, Interest* interest) {
  if (interest->watches.contains(key)) return;
  interest->watches.emplace(
      key, keyspace().watches().Begin(key.first, key.second, state_->shard().now()));
}

void KeyInterests::Refresh(PartitionId partition, TxnId id) {
  const auto found = interests_.find({partition, id});
  if (found != interests_.end()) found->second.until = state_->now() + kWatchLeaseUs;
}

void KeyInterests::Renew(ShardAddress client, const WaitRenewal& renewal) {
  const MonoUs until = state_->now() + kWaitLeaseUs;
  const auto is_due = [this](const auto& wait) {
    const auto& [key, waiter] = wait;
    return waiter->is_woken || (waiter->takes && Exists(key) && IsTurnOf(*waiter, key));
  };
  auto next = interests_.begin();
  for (const uint64_t number : renewal.numbers) {
    const Name name{renewal.partition, {renewal.origin, number}};
    // They come in order, so it is mostly the next one.
    if (next == interests_.end() || next->first != name) next = interests_.find(name);
    const bool is_known = next != interests_.end();
    if (!is_known || std::ranges::any_of(next->second.waits, is_due))
      SendWake(client, name, CallMessage::Verdict::kLost);
    if (is_known) next++->second.until = until;
  }
}

void KeyInterests::SendWake(ShardAddress client, const Name& name, CallMessage::Verdict verdict) {
  PostCall(state_, client,
           {.kind = CallMessage::Kind::kWake,
            .id = name.second,
            .partition = name.first,
            .verdict = verdict});
}

void KeyInterests::Wake(Waiter* waiter, CallMessage::Verdict verdict) {
  if (!std::exchange(waiter->is_woken, true)) SendWake(waiter->client, waiter->name, verdict);
}

void KeyInterests::WakeFirstTaker(std::list<Waiter>* waiters) {
  const auto first = std::ranges::find(*waiters, true, &Waiter::takes);
  if (first == waiters->end()) return;
  if (!first->turn_until.has_value()) first->turn_until = state_->now() + kWakeTurnUs;
  Wake(&*first);
}

void KeyInterests::OnEffect(const Effect& effect) {
  if (effect.only.has_value() && !effect.args.empty() && IsOfWholePartition(effect.args[0]))
    WakeAll(*effect.only);
  for (const KeyEvent& event : effect.events) {
    if (event.event_class == EventClass::kKeyMiss) continue;
    const auto found = waiters_.find({event.db, std::string(event.key)});
    if (found == waiters_.end()) continue;
    for (Waiter& waiter : found->second) {
      if (!waiter.takes) Wake(&waiter);
    }
    const bool is_gone =
        effect.events.back().name == "del" && effect.events.back().key == event.key;
    if (!is_gone) WakeFirstTaker(&found->second);
  }
}

void KeyInterests::End(const Interest& interest) {
  for (const auto& [key, watch] : interest.watches) keyspace().watches().End(watch);
  for (const auto& [key, waiter] : interest.waits) {
    std::list<Waiter>& waiters = waiters_.at(key);
    waiters.erase(waiter);
    // What the one before has left is the next one's.
    if (Exists(key)) WakeFirstTaker(&waiters);
    if (waiters.empty()) waiters_.erase(key);
    if (waiters_.empty()) state_->shard().feed().Remove(this);
  }
}

void KeyInterests::Drop(PartitionId partition, TxnId id) {
  const auto dropped = interests_.extract({partition, id});
  if (!dropped.empty()) End(dropped.mapped());
}

void KeyInterests::WakeAll(PartitionId partition) {
  for (auto next = interests_.lower_bound({partition, {}});
       next != interests_.end() && next->first.first == partition; ++next) {
    for (const auto& [key, waiter] : next->second.waits) {
      if (waiter->takes) WakeFirstTaker(&waiters_.at(key));
      Wake(&*waiter, CallMessage::Verdict::kLost);
    }
  }
}

void KeyInterests::DropAll(PartitionId partition) {
  WakeAll(partition);
  auto next = interests_.lower_bound({partition, {}});
  while (next != interests_.end() && next->first.first == partition) {
    End(next->second);
    next = interests_.erase(next);
  }
}

void KeyInterests::DropSilent(MonoUs now) {
  std::set<NodeId> failed;
  for (const ClusterNodeView& node : state_->map().nodes) {
    if (node.failed) failed.emplace(node.id);
  }
  std::erase_if(interests_, [&](const auto& named) {
    const auto& waits = named.second.waits;
    const bool is_silent = named.second.until <= now ||
                           (!waits.empty() && failed.contains(waits.begin()->second->client.node));
    if (is_silent) End(named.second);
    return is_silent;
  });
}

}  // namespace torc::cluster
