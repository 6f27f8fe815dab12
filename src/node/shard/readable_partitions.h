#pragma once

// The partitions that a node may read in one go, for a command over the whole cluster.

#include "node/shard/shard_state.h"

namespace torc::cluster {

// Those of `wanted` that the shard leads, unless they are paused or a transaction has locked a part of them.
inline PartitionSet ReadablePartitions(ShardState& shard, const PartitionSet& wanted) {
  PartitionSet led = shard.groups.led() & wanted;
  if (shard.groups.paused().empty() && shard.locks.empty()) return led;
  PartitionSet readable;
  LockSet whole;
  whole.AddWhole(LockMode::kShared);
  for (const PartitionId partition : led) {
    const bool is_locked = shard.locks.Has(partition) && shard.locks.BlockedSince(partition, whole);
    if (!is_locked && !shard.groups.paused().Has(partition)) readable.Add(partition);
  }
  return readable;
}

}  // namespace torc::cluster
