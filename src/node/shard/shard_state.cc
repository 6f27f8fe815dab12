#include "node/shard/shard_state.h"

#include <algorithm>
#include <utility>

#include "base/key_slot.h"
#include "store/tier/keyspace_tier.h"

namespace torc::cluster {

ShardState::ShardState(ShardGroupsParts given)
    : parts(std::move(given)),
      copy_shard(std::make_unique<Shard>(parts.options, parts.commands, parts.types, parts.config,
                                         parts.clock)),
      groups(static_cast<size_t>(parts.options->keyspace.partition_count)) {
  services().cluster_version = &map().version;
  copies().pools().ForgoFills();
  copies().pools().workload().ReportTo(&keyspace().pools().workload(), Workload::Reads::kByPrefix);
  copies().pools().s3_fifo().HoldCopiesFor(&keyspace().pools().s3_fifo());
  copies().expiry().SuspendExpiry(true);
  if (KeyspaceTier* const tier = keyspace().tier())
    KeyspaceTier::Attach(std::make_unique<KeyspaceTier>(&copies(), &copy_shard->eviction(), tier));
  keyspace().partitions().SetTwin(&copies());
  for (LocalGroup& group : groups) group.tail.Attach(&shard().eviction().budget(), &post.window());
  // Proposing an eviction or an expiry during a hand-over would end the term early.
  const auto is_paused = std::bind_front(&PausedPartitions::Has, &groups.paused());
  shard().eviction().set_spared(is_paused);
  keyspace().expiry().set_spared(is_paused);
}

ShardState::~ShardState() {
  shard().eviction().set_spared(nullptr);
  keyspace().expiry().set_spared(nullptr);
  shard().eviction().set_others(nullptr);
  services().cluster_version = nullptr;
  // A snapshot may outlive this object, so let it take over the copies that it has yet to save.
  for (const PartitionId partition : PartitionSet::All(groups.size()))
    copies().partitions().DropPartition(copies().partitions().TakePartition(partition));
  keyspace().partitions().SetTwin(nullptr);
  for (LocalGroup& group : groups) group.tail.Commit(UINT64_MAX, &keyspace());
}

PartitionId ShardState::PartitionOfSlot(int slot) const {
  return PartitionOf(Slot(static_cast<uint16_t>(slot)), static_cast<int>(groups.size()));
}

void ShardState::ShareSettings() {
  available.FollowSettings();
  const EngineOptions& options = *parts.options;
  const KeyspaceTier* const tier = keyspace().tier();
  const bool has_tier = tier != nullptr;
  const bool may_evict = shard().eviction().may_evict();
  shared().settings.Set(
      {.cluster = *parts.live,
       .store = {.types = parts.types,
                 .keyspace = options.keyspace,
                 .clock = ClockKindOf(options.eviction.policy),
                 .databases = DatabasesOfNode(options.command),
                 .tier = has_tier ? &tier->shared() : nullptr,
                 .memory_limit_bytes = MemoryLimitBytes(options)},
       .memory_limit_bytes = MemoryLimitBytes(options),
       .machine_memory_bytes = options.machine_memory_bytes,
       .may_evict = may_evict && !has_tier,
       .disk_limit_bytes = may_evict && has_tier ? tier->shared().limit_bytes() : 0});
}

void ShardState::JudgeLeases() const {
  LeaseTrust& trust = shared().lease_trust;
  if (parts.options->reads_by_lease) trust.AwaitPeers();
  trusts_leases_ = trust.Holds(now());
}

void ShardState::Join(std::vector<ShardState*> shards) {
  shards_ = std::move(shards);
  for (const PartitionId partition : PartitionSet::All(groups.size()))
    owners_[partition.value()] = shards_[ShardOf(partition, shards_.size())];
}

void ShardState::Own(PartitionId partition) {
  for (ShardState* each : shards_) each->owners_[partition.value()] = this;
  services().process->dataset->SetOwner(partition, &keyspace());
}

bool ShardState::Borrows(const ShardState& other) const {
  return std::ranges::count(services().borrowed_keyspaces, &other.keyspace()) > 0;
}

}  // namespace torc::cluster
