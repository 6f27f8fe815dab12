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
  key_bytes_.resize(static_cast<size_t>(world_->options.partitions));
  intent_bytes_.resize(key_bytes_.size());
  // It may be too full from the quick writes that have filled it.
  full_bytes_ = std::min(KeyBytes(), static_cast<uint64_t>(world_->memory_bytes_max / 100 * 93));
  Look();
}

uint64_t MemoryWatch::KeyBytes() {
  for (uint32_t i = 0; i < key_bytes_.size(); ++i) {
    const std::optional<size_t> leader = LeaderOf(*world_, GroupId(i));
    if (!leader.has_value()) continue;
    const PartitionId partition(static_cast<uint16_t>(i));
    DriverProcess& process = *world_->machines[*leader].process;
    const size_t key_bytes = process.ServedBytesOf(DbIndex(0), partition);
    const size_t intent_bytes = process.ServedBytesOf(kSystemDb, partition);
    if (key_bytes + intent_bytes == 0) continue;
    key_bytes_[i] = key_bytes;
    intent_bytes_[i] = intent_bytes;
  }
  const uint64_t key_bytes = std::reduce(key_bytes_.begin(), key_bytes_.end());
  const uint64_t gained_bytes = key_bytes - std::min(key_bytes, last_key_bytes_);
  last_key_bytes_ = key_bytes;
  intent_room_bytes_ = std::max(intent_room_bytes_ - std::min(intent_room_bytes_, gained_bytes),
                                std::reduce(intent_bytes_.begin(), intent_bytes_.end()));
  return key_bytes + intent_room_bytes_;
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
