#include "node/txn/key_interests.h"

#include <algorithm>

#include "node/driver_bug.h"
#include "node/txn/txn_times.h"

namespace torc::cluster {

KeyInterests::~KeyInterests() {
  for (const auto& [name, interest] : interests_) {
    for (const auto& [key, watch] : interest.watches) keyspace().watches().End(watch);
  }
  if (!waiters_.empty()) state_->parts.shard->feed().Remove(this);
}

std::string KeyInterests::Run(const TxnMessage& request, const Step& step) {
  if (step.args.empty() || keyspace().Ref(step.args[0]).partition != request.partition) return "0";
  const Name name{request.partition, {request.id.origin, step.number}};
  const Key key{step.db, step.args[0]};
  const UnixMs now = state_->parts.shard->now();
  if (step.op == Step::Op::kCheckWatch) {
    const auto interest = interests_.find(name);
    if (interest == interests_.end()) return "0";
    const auto watch = interest->second.watches.find(key);
    const bool holds = watch != interest->second.watches.end() &&
                       !keyspace().watches().Changed(watch->second, now);
    return holds ? "1" : "0";
  }
  Interest& interest = interests_[name];
  const bool watches = step.op == Step::Op::kWatch;
  interest.until = state_->parts.now() + (watches ? kWatchLeaseUs : kWaitLeaseUs);
  if (!watches) return Await(request, step, &interest) ? "1" : "0";
  Watch(key, &interest);
  return "1";
}

// One that comes again keeps its place.
bool KeyInterests::Await(const TxnMessage& request, const Step& step, Interest* interest) {
  const Key key{step.db, step.args[0]};
  const auto [wait, is_new] = interest->waits.try_emplace(key);
  if (is_new) {
    if (waiters_.empty()) state_->parts.shard->feed().Add(this);
    std::list<Waiter>& waiters = waiters_[key];
    wait->second = waiters.insert(waiters.end(), {.id = {request.id.origin, step.number},
                                                  .client = request.from,
                                                  .takes = step.args.back() == "1"});
  }
  wait->second->woken_at.reset();
  const auto first =
      std::ranges::find(waiters_.at(key).begin(), wait->second, true, &Waiter::takes);
  return !first->woken_at.has_value() || state_->parts.now() >= *first->woken_at + kWakeTurnUs;
}

std::string KeyInterests::UnchangedWatches(PartitionId partition) const {
  // More would hold up the hand-over.
  constexpr size_t kHandedBytesMax = size_t{1} << 20;
  constexpr size_t kHandedOverheadBytes = 24;
  const UnixMs now = state_->parts.shard->now();
  std::vector<HandedWatch> handed;
  size_t bytes = 0;
  for (auto next = interests_.lower_bound({partition, {}});
       next != interests_.end() && next->first.first == partition; ++next) {
    for (const auto& [key, watch] : next->second.watches) {
      if (keyspace().watches().Changed(watch, now) && !IsPlanted(DriverBug::kChangedWatchHanded))
        continue;
      bytes += key.second.size() + kHandedOverheadBytes;
      if (bytes > kHandedBytesMax) break;
      handed.push_back({next->first.second, key.first, key.second, watch.existed});
    }
  }
  return handed.empty() ? std::string() : EncodeHandedWatches(handed);
}

void KeyInterests::AdoptWatches(PartitionId partition, std::string_view handed) {
  const UnixMs now = state_->parts.shard->now();
  for (HandedWatch& each : DecodeHandedWatches(handed).value_or(std::vector<HandedWatch>())) {
    const Keyspace::Found found = keyspace().Peek(each.db, keyspace().Ref(each.key));
    if (static_cast<bool>(found) != each.existed || (found && found.entry->ExpiredAt(now)))
      continue;
    Interest& interest = interests_[{partition, each.id}];
    interest.until = state_->parts.now() + kWatchLeaseUs;
    Watch({each.db, std::move(each.key)}, &interest);
  }
}

void KeyInterests::Watch(const Key& key, Interest* interest) {
  if (interest->watches.contains(key)) return;
  interest->watches.emplace(
      key, keyspace().watches().Begin(key.first, key.second, state_->parts.shard->now()));
}

void KeyInterests::Refresh(PartitionId partition, TxnId id) {
  const auto found = interests_.find({partition, id});
  if (found != interests_.end()) found->second.until = state_->parts.now() + kWatchLeaseUs;
}

void KeyInterests::Wake(Waiter* waiter) {
  if (waiter->woken_at.has_value()) return;
  waiter->woken_at = state_->parts.now();
  PostTxnMessage(state_, waiter->client, {.kind = TxnMessage::Kind::kWake, .id = waiter->id});
}

void KeyInterests::WakeFirstTaker(std::list<Waiter>* waiters) {
  const auto first = std::ranges::find(*waiters, true, &Waiter::takes);
  if (first != waiters->end()) Wake(&*first);
}

void KeyInterests::OnEffect(const Effect& effect) {
  const std::optional<PartitionId> whole = state_->flushed_alone;
  if (whole.has_value() && !effect.args.empty() && IsOfWholePartition(effect.args[0]))
    WakeAll(*whole);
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
    if (keyspace().Peek(key.first, keyspace().Ref(key.second))) WakeFirstTaker(&waiters);
    if (waiters.empty()) waiters_.erase(key);
    if (waiters_.empty()) state_->parts.shard->feed().Remove(this);
  }
}

void KeyInterests::Drop(PartitionId partition, TxnId id) {
  const auto dropped = interests_.extract({partition, id});
  if (!dropped.empty()) End(dropped.mapped());
}

void KeyInterests::WakeAll(PartitionId partition) {
  for (auto next = interests_.lower_bound({partition, {}});
       next != interests_.end() && next->first.first == partition; ++next) {
    for (const auto& [key, waiter] : next->second.waits) Wake(&*waiter);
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
  std::erase_if(interests_, [&](const auto& named) {
    const bool is_silent = named.second.until <= now;
    if (is_silent) End(named.second);
    return is_silent;
  });
}

}  // namespace torc::cluster
