#pragma once

// CopyFaults: what is wrong with this node's copy of each partition. The shards and the consensus thread
// both find faults; the latter acts on them (driver/copy_watch.h). Thread-safe.

#include <atomic>
#include <cstdint>
#include <vector>

#include "base/ids.h"

namespace torc::cluster {

class CopyFaults {
 public:
  enum Bit : uint8_t {
    kUnreadable = 1,   // the disk tier has damaged rows of it
    kMissedWrite = 2,  // an entry could not be applied because of such a row
    kDiverged = 4,     // one failed for another reason, or the other copies differ from this one
  };
  static constexpr uint8_t kAll = kUnreadable | kMissedWrite | kDiverged;

  explicit CopyFaults(size_t partition_count) : bits_(partition_count) {}

  uint8_t Of(PartitionId partition) const { return bits_[partition.value()]; }
  // Returns false if the copy had that fault already.
  bool Add(PartitionId partition, Bit bit) {
    const uint8_t before = bits_[partition.value()].fetch_or(bit);
    if (before == 0) ++found_count_;
    return (before & bit) == 0;
  }
  void Remove(PartitionId partition, uint8_t bits) {
    bits_[partition.value()] &= static_cast<uint8_t>(~bits);
  }
  // How often a sound copy has become a faulty one.
  uint64_t found_count() const { return found_count_; }

 private:
  std::vector<std::atomic<uint8_t>> bits_;
  std::atomic<uint64_t> found_count_ = 0;
};

}  // namespace torc::cluster
