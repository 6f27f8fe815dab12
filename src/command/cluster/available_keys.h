#pragma once

// For commands over whole databases: a node's available keys, which are in no shard's keyspace.
// `cluster` is null on a single server, which has none.

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "command/cluster/cluster_interface.h"
#include "store/keyspace.h"

namespace torc {

struct AvailableCounts {
  size_t keys = 0;
  size_t expiries = 0;
};
// In the partition, or in all that the node leads.
AvailableCounts CountAvailable(const ClusterInterface* cluster, DbIndex db,
                               std::optional<PartitionId> partition = {});
// As KeySampler::AverageTtlMs, over the partitions that the node leads.
int64_t AvailableAverageTtlMs(const ClusterInterface* cluster, DbIndex db, UnixMs now);
// A random one of a partition that the node leads; nothing if it finds none alive.
std::optional<std::string> RandomAvailableKey(const ClusterInterface* cluster, DbIndex db, Rng& rng,
                                              UnixMs now);
// KeyspacePartitions::ScanPartition over the keys of `strong` and the available ones.
uint64_t ScanBothKinds(const ClusterInterface* cluster, const Keyspace& strong, DbIndex db,
                       PartitionId partition, uint64_t position,
                       const std::function<void(const Entry&)>& visit, const ColdWalk& walk = {},
                       ScanHint* hint = nullptr);

}  // namespace torc
