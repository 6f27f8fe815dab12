#include "cluster/raft/group_table.h"

#include <algorithm>

#include "base/check.h"
#include "base/key_slot.h"
#include "base/prefetch.h"
#include "cluster/raft/coalesced_heartbeat.h"
#include "cluster/raft/generation.h"

namespace torc::cluster {

std::vector<MessageBatch> Bundle(std::vector<RaftMessage>* messages) {
  constexpr size_t kReservedMessagesMax = 64;
  std::vector<MessageBatch> batches;
  struct Open {
    NodeId to;
    size_t batch;
    size_t size_bytes;
  };
  std::vector<Open> open;  // the last batch for each destination
  for (RaftMessage& message : *messages) {
    auto last = std::find_if(open.begin(), open.end(),
                             [&](const Open& other) { return other.to == message.to.node; });
    const bool is_new = last == open.end();
    if (is_new) last = open.insert(open.end(), {message.to.node, 0, 0});
    if (is_new || last->size_bytes >= kBatchBytesMax ||
        batches[last->batch].messages.size() >= kBatchMessagesMax) {
      last->batch = batches.size();
      last->size_bytes = 0;
      batches.push_back({message.from.node, message.to.node, {}});
      batches.back().messages.reserve(std::min(messages->size(), kReservedMessagesMax));
    }
    for (const LogEntry& entry : message.entries) last->size_bytes += entry.payload.size();
    batches[last->batch].messages.push_back(std::move(message));
  }
  messages->clear();
  return batches;
}

// A replica that was made to begin a generation has no term of it yet.
bool IsSuperseded(const Replica& replica, uint64_t generation) {
  return GenerationOf(replica.term()) < generation &&
         replica.self().birth < FirstVersionOf(FirstTermOf(generation));
}

GroupTable::GroupTable(NodeId node, Incarnation incarnation, const ReplicaOptions& options,
                       uint64_t seed)
    : node_(node), incarnation_(incarnation), options_(options), rng_(seed) {}

Replica* GroupTable::Put(GroupId group, Recovered recovered, MonoUs now) {
  auto replica =
      std::make_unique<Replica>(group, &options_, std::move(recovered), rng_.Next(), now);
  if (group.value() < kSlotCount) {
    by_number_.resize(std::max<size_t>(by_number_.size(), group.value() + 1));
    by_number_[group.value()] = replica.get();
  }
  return (replicas_[group] = std::move(replica)).get();
}

void GroupTable::Restore(GroupId group, Recovered recovered, MonoUs now) {
  if (recovered.retired) {
    retired_[group] = std::move(recovered);
    return;
  }
  Replica* const replica = Put(group, std::move(recovered), now);
  // The former process may have granted an extended lease.
  const int64_t added_us = CoalescedHeartbeat::AddedLeaseUs(CoalescedHeartbeat::kExtensionUsMax);
  if (!options_.planted.Has(PlantedBug::kPromiseForgottenAtRestart))
    replica->Promise(options_.lease_us + added_us, now);
}

void GroupTable::Found(GroupId group, const Membership& membership, MonoUs now) {
  const std::optional<Member> self = membership.OnNode(node_);
  TORC_CHECK(self.has_value(), "a founder is a member");
  TORC_CHECK(!Knows(group), "a group is founded once");
  Recovered recovered;
  if (auto lost = retired_.extract(group)) recovered = std::move(lost.mapped());
  recovered.retired = recovered.has_lost_birth = false;
  recovered.self = *self;
  recovered.checkpoint.membership = membership;
  Put(group, std::move(recovered), now)->RecordBirth(&output_);
}

void GroupTable::Retire(GroupId group) {
  Replica* replica = Find(group);
  if (replica == nullptr) return;
  replica->RecordRetirement(&output_);
  Recovered rest;
  rest.self = replica->self();
  rest.term = replica->term();
  rest.vote = replica->state().vote;
  rest.retired = true;
  if (!options_.planted.Has(PlantedBug::kWriteNumbersStartOver)) {
    rest.last_seq = replica->state().disk.last_seq();
  }
  retired_[group] = std::move(rest);
  if (group.value() < by_number_.size()) by_number_[group.value()] = nullptr;
  replicas_.erase(group);
}

bool GroupTable::Knows(GroupId group) const {
  const auto retired = retired_.find(group);
  return replicas_.contains(group) ||
         (retired != retired_.end() && !retired->second.has_lost_birth);
}

// A leader that sends to this node under a new birth has made it a member, so an empty replica is
// made. A birth that was retired is not used again.
Replica* GroupTable::FindOrBear(const RaftMessage& message, MonoUs now) {
  Replica* replica = Find(message.group);
  const bool admits =
      message.kind == RaftMessage::Kind::kAppend || message.kind == RaftMessage::Kind::kHeartbeat;
  const bool is_here = message.to.node == node_ && message.to.incarnation == incarnation_;
  if (replica != nullptr && (!admits || !is_here || message.to.birth <= replica->self().birth)) {
    return replica;
  }
  if (!admits || !is_here || message.to.birth == 0) return nullptr;
  return Bear(message.group, message.to.birth, now);
}

Replica* GroupTable::Bear(GroupId group, uint64_t birth, MonoUs now) {
  Retire(group);
  Recovered recovered;
  if (const auto retired = retired_.find(group); retired != retired_.end()) {
    if (birth <= retired->second.self.birth) return nullptr;
    recovered = std::move(retired->second);
    recovered.retired = recovered.has_lost_birth = false;
    retired_.erase(retired);
  }
  recovered.self = {node_, incarnation_, birth};
  Replica* const replica = Put(group, std::move(recovered), now);
  output_.store_steps.push_back({StoreStep::Kind::kClear, group, {}, {}, {}});
  replica->RecordBirth(&output_);
  return replica;
}

void GroupTable::Receive(const RaftMessage& message, MonoUs now) {
  Replica* replica = FindOrBear(message, now);
  if (replica != nullptr) replica->Receive(message, now, &output_);
}

void GroupTable::Tick(MonoUs now) {
  const bool heartbeat_due = now >= heartbeat_at_;
  if (heartbeat_due) heartbeat_at_ = now + options_.heartbeat_us;
  due_at_ = heartbeat_at_;
  const auto tick = [&](Replica* replica) {
    due_at_ = std::min(due_at_, replica->Tick(now, heartbeat_due, &output_));
  };
  constexpr size_t kAhead = 4;
  for (size_t i = 0; i < by_number_.size(); ++i) {
    if (i + kAhead < by_number_.size() && by_number_[i + kAhead] != nullptr)
      PrefetchBytes(by_number_[i + kAhead], 128);
    if (by_number_[i] != nullptr && !IsFenced(*by_number_[i])) tick(by_number_[i]);
  }
  const auto others = replicas_.lower_bound(GroupId(kSlotCount));
  std::for_each(others, replicas_.end(), [&](const auto& other) { tick(other.second.get()); });
  due_at_ = std::max(due_at_, now + kTickUs);
}

void GroupTable::Persisted(GroupId group, WriteSeq seq, Durability level, MonoUs now) {
  Replica* replica = Find(group);
  if (replica != nullptr) replica->Persisted(seq, level, now, &output_);
}

void GroupTable::PeerLost(NodeId node, MonoUs now) {
  for (auto& [group, replica] : replicas_) {
    replica->PeerLost(node, now);
    replica->Flush(now, &output_);
  }
}

bool GroupTable::IsFenced(const Replica& replica) const {
  return is_fenced_ || (!lowest_generations_.empty() &&
                        IsSuperseded(replica, LowestGenerationOf(replica.group())));
}

void GroupTable::SetLowestGenerations(std::vector<uint64_t> generations, MonoUs now) {
  lowest_generations_ = std::move(generations);
  SetFenced(is_fenced_, now);
}

void GroupTable::SetFenced(bool is_fenced, MonoUs now) {
  is_fenced_ = is_fenced;
  if (!is_fenced && lowest_generations_.empty()) return;
  for (Replica* replica : by_number_) {
    if (replica == nullptr || replica->role() == Role::kFollower || !IsFenced(*replica)) continue;
    replica->BecomeFollower(std::nullopt, now, &output_);
    Flush(replica, now);
  }
}

bool GroupTable::AnyAwake() const {
  return std::any_of(replicas_.begin(), replicas_.end(),
                     [](const auto& pair) { return !pair.second->state().quiescent; });
}

}  // namespace torc::cluster
