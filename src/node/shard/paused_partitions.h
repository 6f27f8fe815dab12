#pragma once

// Partitions whose requests wait because another node is about to lead them: first until the units
// executed here are committed, then until the new leader is known. After a short deadline the
// requests are routed by what is known then. A stopping node pauses all partitions it leads at
// once.

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "cluster/ids.h"

namespace torc::cluster {

class PausedPartitions {
 public:
  explicit PausedPartitions(size_t partition_count)
      : until_us_(std::make_unique<std::atomic<int64_t>[]>(partition_count)) {
    for (size_t i = 0; i < partition_count; ++i) until_us_[i].store(kNever);
  }

  // Pausing a paused partition replaces its deadline.
  void Pause(PartitionId partition, MonoUs until) {
    if (until_us_[partition.value()].exchange(until.value()) == kNever) {
      paused_.push_back(partition);
    }
  }
  void Resume(PartitionId partition) {
    if (Has(partition)) ResumeIf([=](PartitionId other) { return other == partition; });
  }
  template <typename Condition>
  void ResumeIf(const Condition& condition) {
    const size_t count = std::erase_if(paused_, [&](PartitionId partition) {
      if (!condition(partition)) return false;
      until_us_[partition.value()].store(kNever);
      return true;
    });
    resumed_ |= count > 0;
  }
  void ResumeLate(MonoUs now) {
    ResumeIf([=, this](PartitionId partition) {
      return until_us_[partition.value()].load() < now.value();
    });
  }

  // Thread-safe.
  bool Has(PartitionId partition) const {
    return until_us_[partition.value()].load(std::memory_order_relaxed) != kNever;
  }
  bool empty() const { return paused_.empty(); }
  // Whether waiting requests should be retried. Resets the flag.
  bool TakeResumed() { return std::exchange(resumed_, false); }

 private:
  static constexpr int64_t kNever = INT64_MIN;
  std::unique_ptr<std::atomic<int64_t>[]> until_us_;  // by partition
  std::vector<PartitionId> paused_;
  bool resumed_ = false;
};

}  // namespace torc::cluster
