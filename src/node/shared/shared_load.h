#pragma once

// What the shards measure for balancing and scaling (load_meter.h). The consensus thread takes the
// counts once a second, and resets them.

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <vector>

namespace torc::cluster {

struct SharedLoad {
  struct Partition {
    std::atomic<uint64_t> sampled_ns = 0;  // an estimate of its CPU time
    std::atomic<uint64_t> bound_ns =
        0;                            // the same for clients that stay at this node, whoever leads
    std::atomic<uint64_t> bytes = 0;  // not reset
  };

  explicit SharedLoad(size_t partition_count) : partitions(partition_count) {}

  std::vector<Partition> partitions;
  std::atomic<int64_t> cpu_us = 0;  // of all shards
  // Evictions, but no more than the misses that twice the memory would have avoided.
  std::atomic<uint64_t> costly_evictions = 0;
};

}  // namespace torc::cluster
