// ShardAvailable: the turns of its vnode.

#include "node/shard/shard_available.h"
#include "node/shard/shard_state.h"

namespace torc::cluster {

Vnode& ShardAvailable::MakeVnode() {
  Shard& shard = state_.shard();
  vnode_ = &state_.parts.available->VnodeOf(shard.index(), {state_.now(), shard.now()});
  vnode_->FollowOrders();
  waits_.set_vnode(vnode_);
  vnode_->values().keyspace().pools().workload().ReportTo(&shard.keyspace().pools().workload(),
                                                          Workload::Reads::kByPrefix);
  shard.eviction().set_others(this);
  return *vnode_;
}

void ShardAvailable::NoteClusterMap() {
  if (!in_use()) return;
  const AvailablePolicy& policy = *cluster_map_.policy;
  vnode().FollowOrders();
  pools_ = &state_.keyspace().pools();
  if (std::exchange(followed_, cluster_map_.policy) != cluster_map_.policy)
    pools_->SetPolicyRows(policy.Rows());
  may_begin_.fill(policy.next.has_value());
  for (const AvailableRule& rule : policy.rules) {
    if (rule.prefix.empty()) may_begin_.fill(true);
    may_begin_[static_cast<uint8_t>(rule.prefix[0])] = true;
  }
  const auto is_self = [this](uint16_t at) {
    return at != ClusterMap::kNobody && cluster_map_.nodes[at].myself;
  };
  is_owned_.assign(state_.groups.size(), 0);
  for (size_t i = 0; i < cluster_map_.primaries.size(); ++i)
    is_owned_[i] =
        is_self(cluster_map_.primaries[i]) || std::ranges::any_of(cluster_map_.replicas[i], is_self)
            ? 1
            : 0;
  if (policy.version == policy_version()) return;
  policy_version_.store(policy.version, std::memory_order_release);
  if (policy.next) {
    survey_.emplace(policy);
  } else {
    survey_.reset();
  }
}

void ShardAvailable::FollowSettings() {
  if (state_.parts.available != nullptr) state_.parts.available->Follow(*state_.parts.options);
}

bool ShardAvailable::WorkOn() {
  AvailableValues& values = vnode_->values();
  values.set_wants_events(HasKeyListeners(state_));
  values.changes().set_on(state_.parts.live->changes_memory_bytes > 0);
  const bool has_news = vnode_->Work({state_.now(), state_.shard().now()});
  if (has_news) state_.ended_waits.End({WaitCause::kCopies, WaitCause::kAvailable});
  constexpr size_t kCountedPerTurn = 1024;
  values.keyspace().pools().Work(kCountedPerTurn);
  TellEvents(values);
  vnode_->MoveStats(&state_.keyspace());
  may_release_ = false;
  waits_.Release();
  fetches_.Release();
  return has_news;
}

// --- Moves

bool ShardAvailable::MayGive(PartitionId partition, ShardAvailable* to) {
  if (vnode_ == nullptr || to->vnode_ == nullptr) return !state_.parts.available->is_open();
  return vnode_->IsAtRest(partition) && to->vnode_->IsAtRest(partition);
}

void ShardAvailable::Give(PartitionId partition, ShardAvailable* to) {
  if (vnode_ != nullptr) return vnode_->Give(partition, to->vnode_);
  state_.parts.available->items().Assign(partition, to->state_.index());
}

}  // namespace torc::cluster
