#pragma once

// MovedPartitions: the partitions that a node has moved away from their usual shard, to balance its
// threads. Other nodes use it only to save that node work, so their copy may be stale.

#include <cstddef>
#include <cstdint>
#include <map>

#include "base/ids.h"

namespace torc::cluster {

using MovedPartitions = std::map<PartitionId, uint8_t>;  // to which shard

inline size_t ShardAfterMoves(PartitionId partition, size_t shard_count,
                              const MovedPartitions& moved) {
  const auto found = moved.find(partition);
  return found == moved.end() ? ShardOf(partition, shard_count) : found->second % shard_count;
}

}  // namespace torc::cluster
