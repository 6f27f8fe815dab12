#include "sim/driver/memory_watch.h"

#include <algorithm>
#include <numeric>

#include "sim/driver/cluster_truth.h"
#include "sim/driver/driver_process.h"

namespace torc::cluster::sim {
namespace {

// A partition may be a quarter of the keys, and is there twice while it moves.
constexpr int64_t kUsedPercentMax = 150;

}  // namespace

void MemoryWatch::Start(uint64_t kept_percent_min) {
  kept_percent_min_ = kept_percent_min;
  partition_bytes_.resize(static_cast<size_t>(world_->options.partitions));
  // It may be too full from the quick writes that have filled it.
  full_bytes_ = std::min(KeyBytes(), static_cast<uint64_t>(world_->memory_bytes_max / 100 * 93));
  Look();
}

uint64_t MemoryWatch::KeyBytes() {
  for (uint32_t i = 0; i < partition_bytes_.size(); ++i) {
    const std::optional<size_t> leader = LeaderOf(*world_, GroupId(i));
    if (!leader.has_value()) continue;
    const PartitionId partition(static_cast<uint16_t>(i));
    const size_t bytes = world_->machines[*leader].process->ServedBytesOf(partition);
    if (bytes > 0) partition_bytes_[i] = bytes;
  }
  return std::accumulate(partition_bytes_.begin(), partition_bytes_.end(), uint64_t{0});
}

void MemoryWatch::Look() {
  if (is_stopped_) return;
  const uint64_t percent = KeyBytes() * 100 / full_bytes_;
  // With two copies, what fits depends on where they are.
  if (world_->options.copies == 3 && percent < kept_percent_min_)
    world_->Violate("the cache has evicted too much: " + std::to_string(percent) + " % are left");
  for (size_t i = 0; i < world_->machines.size(); ++i) {
    const DriverProcess* const process = world_->machines[i].process;
    if (process == nullptr) continue;
    const auto used = static_cast<int64_t>(process->UsedBytes()) * 100 / world_->memory_bytes_max;
    if (used > kUsedPercentMax)
      world_->Violate(HostOf(i) + " has " + std::to_string(used) + " % of its maxmemory");
  }
  world_->After(50'000, [this] { Look(); });
}

}  // namespace torc::cluster::sim
