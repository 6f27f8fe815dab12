#include "node/shard/shard_state.h"

#include <algorithm>
#include <utility>

#include "base/key_slot.h"

namespace torc::cluster {

ShardState::ShardState(ShardGroupsParts given)
    : parts(std::move(given)),
      copy_shard(std::make_unique<Shard>(parts.options, parts.commands, parts.types, parts.config,
                                         parts.clock)),
      groups(static_cast<size_t>(parts.options->keyspace.partition_count)) {
  parts.shard->services().cluster_version = &cluster_map.version;
  copy_shard->keyspace().pools().ForgoFills();
  copy_shard->keyspace().pools().workload().ReportTo(&parts.shard->keyspace().pools().workload(),
                                                     Workload::Reads::kByPrefix);
  copy_shard->keyspace().pools().s3_fifo().HoldCopiesFor(
      &parts.shard->keyspace().pools().s3_fifo());
}

bool ShardState::Holds(PartitionId partition) const {
  const ShardState& owner = Of(partition);
  if (&owner == this) [[likely]]
    return true;
  const auto& borrowed = parts.shard->services().borrowed_keyspaces;
  return std::find(borrowed.begin(), borrowed.end(), &owner.parts.shard->keyspace()) !=
         borrowed.end();
}

void ShardState::Met(GroupWait wait) {
  if (wait.shard == parts.shard->index()) {
    release |= waits.Met(wait.ticket);
    return;
  }
  parts.shard->services().router->Notify(wait.shard,
                                         [to = shards[wait.shard], wait] { to->Met(wait); });
}

void ShardState::Failed(GroupWait wait) {
  if (wait.shard == parts.shard->index()) {
    waits.Fail(wait.ticket);
    release = true;
    return;
  }
  parts.shard->services().router->Notify(wait.shard,
                                         [to = shards[wait.shard], wait] { to->Failed(wait); });
}

void ShardState::TouchAfterRead(const PartitionSet& partitions) {
  const MonoUs now = parts.now();
  const bool reads_by_lease = parts.options->reads_by_lease;
  for (const PartitionId partition : partitions) {
    if (!reads_by_lease || !parts.shared_state->LeaseHolds(partition, now)) touched.Add(partition);
  }
  ForEachHeld([&](ShardState& shard) {
    shard.ForgetSettled();
    for (const PartitionId partition : shard.unsettled) {
      if (partitions.Has(partition)) touched.Add(partition);
    }
  });
}

void ShardState::ForgetSettled() {
  std::erase_if(unsettled, [this](PartitionId partition) {
    LocalGroup& group = GroupOf(partition);
    group.listed = group.leading && group.proposed > group.committed;
    return !group.listed;
  });
}

void ShardState::AwaitGroup(PartitionId partition, WriteCopies awaited, GroupWait wait) {
  LocalGroup& group = GroupOf(partition);
  if (awaited != WriteCopies::kAll) return group.tail.AwaitUnit(group.proposed, wait);
  group.tail.AwaitAll(group.proposed, wait);
  Of(partition).outgoing.push_back(
      {ToConsensus::Kind::kAwaitAll, partition, group.term, group.proposed, {}});
}

void ShardState::HandOver() {
  if (outgoing.empty()) return;
  window.Share();
  parts.port->from_shard.Put(&outgoing);
  has_handed_over = true;
}

PartitionId ShardState::PartitionOfSlot(int of_slot) const {
  return PartitionOf(Slot(static_cast<uint16_t>(of_slot)), static_cast<int>(groups.size()));
}

uint16_t ShardState::PrimaryOf(PartitionId partition) const {
  if (cluster_map.primaries.empty()) return ClusterMap::kNobody;
  const uint16_t primary = cluster_map.primaries[partition.value()];
  const bool is_there = primary != ClusterMap::kNobody && !cluster_map.nodes[primary].failed;
  return is_there ? primary : ClusterMap::kNobody;
}

bool ShardState::PrimaryElsewhere(PartitionId partition) const {
  const uint16_t primary = PrimaryOf(partition);
  return primary != ClusterMap::kNobody && !cluster_map.nodes[primary].myself;
}

}  // namespace torc::cluster
