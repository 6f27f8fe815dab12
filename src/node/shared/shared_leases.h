#pragma once

// SharedLeases: what the threads that drive replicas and those that run commands tell one another about
// copy leases (README.md). Thread-safe; all accesses are sequentially consistent.

#include <atomic>
#include <cstdint>
#include <vector>

#include "base/ids.h"

namespace torc::cluster {

struct SharedLeases {
  struct OfPartition {
    // --- At a follower; set by the driver
    std::atomic<int64_t> held_until_us = INT64_MIN;
    // The number of the last kLeased or kLogged. A shard that has not handled it cannot use the lease.
    std::atomic<uint64_t> last_notice = 0;

    // --- At the leader. Each side sets its field and then reads the other's, so either no lease is
    // granted, or the write waits for its commit.
    std::atomic<int64_t> granted_until_us = INT64_MIN;  // by the driver; no lease lasts longer
    std::atomic<uint64_t> early_unit = 0;  // by the shard: its last unit with `write-copies 1`
  };

  explicit SharedLeases(size_t partition_count) : partitions(partition_count) {}
  OfPartition& Of(PartitionId partition) { return partitions[partition.value()]; }

  std::vector<OfPartition> partitions;
  std::atomic<int64_t> wanted_until_us = INT64_MIN;  // set by shards whose clients read enough
  std::atomic<uint64_t> held_count = 0;              // as of the last renewal
  std::atomic<uint64_t> suspensions = 0;
  std::atomic<uint64_t> keys_read = 0;
};

}  // namespace torc::cluster
