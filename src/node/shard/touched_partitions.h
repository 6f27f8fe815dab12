#pragma once

// TouchedPartitions: the partitions that the replies of one shard have to wait for. It belongs to
// the shard that executes the commands, also for partitions that it has borrowed.

#include <utility>
#include <vector>

#include "base/ids.h"
#include "command/session/quorum.h"

namespace torc::cluster {

class TouchedPartitions {
 public:
  explicit TouchedPartitions(size_t partition_count) : awaited_(partition_count, kUntouched) {}

  // `awaited` must not be kConfigured. The highest level added for a partition wins.
  void Add(PartitionId partition, WriteCopies awaited = WriteCopies::kMost) {
    if (awaited_[partition.value()] < awaited) Raise(partition, awaited);
  }
  const std::vector<PartitionId>& list() const { return list_; }
  WriteCopies awaited(PartitionId partition) const { return awaited_[partition.value()]; }

  // A read of the run does not wait for its partition's tail.
  bool has_early_read() const { return has_early_read_; }
  void set_has_early_read(bool has) { has_early_read_ = has; }

  template <typename Predicate>
  void EraseIf(const Predicate& is_done) {
    std::erase_if(list_, [&](PartitionId partition) {
      if (!is_done(partition)) return false;
      awaited_[partition.value()] = kUntouched;
      return true;
    });
  }
  void Clear() {
    EraseIf([](PartitionId) { return true; });
  }

 private:
  [[gnu::noinline]] void Raise(PartitionId partition, WriteCopies awaited) {
    if (std::exchange(awaited_[partition.value()], awaited) == kUntouched) {
      list_.push_back(partition);
    }
  }

  static constexpr WriteCopies kUntouched = WriteCopies::kConfigured;
  static_assert(kUntouched < WriteCopies::kOne);

  std::vector<PartitionId> list_;
  std::vector<WriteCopies> awaited_;  // by partition
  bool has_early_read_ = false;
};

}  // namespace torc::cluster
