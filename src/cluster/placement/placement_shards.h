#pragma once

// Assigns a node's partitions to its shards, as an explicit table. Primaries are spread evenly, and
// so are all copies together, with as few moves between shards as that allows.

#include <span>
#include <vector>

#include "base/ids.h"

namespace torc::cluster {

inline constexpr int kNoShard = -1;

struct NodePartition {
  PartitionId partition;
  bool is_primary = false;
  int shard = kNoShard;  // its current shard; kNoShard for a new partition
};

// Returns the shard for each of `partitions`, in order. The shards' counts of primaries differ by
// at most one, and so do their counts of all copies. `shard_count` > 0; a current shard at or above
// it counts as kNoShard. O(n * shards).
std::vector<int> DealToShards(std::span<const NodePartition> partitions, int shard_count);

}  // namespace torc::cluster
