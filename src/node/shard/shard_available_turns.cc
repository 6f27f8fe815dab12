// ShardAvailable: the turns of its vnode, and the replies that wait for it.
#include "node/shard/shard_available.h"
#include "node/shard/shard_state.h"

namespace torc::cluster {

Vnode& ShardAvailable::MakeVnode() {
  Shard& shard = state_.shard();
  vnode_ = &state_.parts.available->VnodeOf(shard.index(), {state_.now(), shard.now()});
  vnode_->FollowOrders();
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
  survey_.reset();
  if (policy.next) survey_.emplace(policy);
}

void ShardAvailable::FollowSettings() {
  if (state_.parts.available != nullptr)
    state_.parts.available->Follow(*state_.parts.options, state_.parts.live->available_removable);
}

bool ShardAvailable::WorkOn() {
  AvailableValues& values = vnode_->values();
  values.set_wants_events(HasKeyListeners(state_));
  values.changes().set_on(state_.parts.live->changes_memory_bytes > 0);
  const bool has_news = vnode_->Work({state_.now(), state_.shard().now()});
  resumes_ |= has_news;
  constexpr size_t kCountedPerTurn = 1024;
  values.keyspace().pools().Work(kCountedPerTurn);
  TellEvents(values);
  vnode_->MoveStats(&state_.keyspace());
  Release();
  fetches_.Release();
  return has_news;
}

// --- Replies

void ShardAvailable::Await(Awaited awaited) {
  const auto same = std::ranges::find(awaited_, awaited.at, &Awaited::at);
  if (same == awaited_.end()) return awaited_.push_back(awaited);
  same->copies = std::max(same->copies, awaited.copies);
  same->job = std::max(same->job, awaited.job);
}

size_t ShardAvailable::CountAwaited() {
  for (Awaited& awaited : awaited_) {
    Vnode& at = *awaited.at->vnode_;
    at.MoveStats(&state_.keyspace());
    if (awaited.job <= at.values().copier().ended_count()) awaited.job = 0;
    awaited.batch = at.coordinator().batch();
  }
  std::erase_if(awaited_, [](const Awaited& awaited) {
    return awaited.job == 0 && awaited.batch <= awaited.at->vnode_->Kept(awaited.copies);
  });
  return awaited_.size();
}

void ShardAvailable::Hold(GroupWait wait) {
  for (const Awaited& awaited : awaited_) awaited.at->waits_.emplace_back(awaited, wait);
  awaited_.clear();
}

void ShardAvailable::EndBorrow() {
  std::erase_if(awaited_, [this](const Awaited& awaited) { return awaited.at != this; });
}

void ShardAvailable::Release() {
  may_release_ = false;
  for (size_t i = 0; i < (waits_.empty() ? 1 : kept_.size()); ++i)
    kept_[i] = vnode_->Kept(static_cast<available::Copies>(i));
  for (auto& [awaited, wait] : waits_) {
    if (awaited.job != 0 && awaited.job <= vnode_->values().copier().ended_count())
      awaited = {this, awaited.copies, 0, vnode_->coordinator().batch()};
  }
  std::erase_if(waits_, [this](const auto& held) {
    const bool is_met =
        held.first.job == 0 && held.first.batch <= kept_[static_cast<size_t>(held.first.copies)];
    if (is_met) state_.replies.Met(held.second);
    return is_met;
  });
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
