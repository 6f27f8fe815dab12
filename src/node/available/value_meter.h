#pragma once

// ValueMeter: the bytes of available values, for shards that evict and do not hold the lock. Any thread.

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "base/ids.h"
#include "command/shard_set.h"

namespace torc::cluster {

struct ValueMeter {
  static constexpr size_t kNobody = ShardSet::kShardsMax;
  struct Partition {
    std::atomic<size_t> bytes = 0;  // as of the last tick
    std::atomic<size_t> evicting_shard = kNobody;
  };

  explicit ValueMeter(size_t partition_count) : partitions(partition_count) {}
  // The total is this now, after a change in that partition. One thread at a time.
  void Note(PartitionId partition, size_t total) {
    const size_t before = total_bytes.load(std::memory_order_relaxed);
    total_bytes.store(total, std::memory_order_relaxed);
    const size_t shard = partitions[partition.value()].evicting_shard;
    if (shard != kNobody) shard_bytes[shard] += static_cast<int64_t>(total - before);
  }

  std::atomic<size_t> total_bytes = 0;
  std::vector<Partition> partitions;
  // Each shard sets its own now and then, from `partitions`. In between it follows every change.
  std::array<std::atomic<int64_t>, ShardSet::kShardsMax> shard_bytes{};
};

}  // namespace torc::cluster
