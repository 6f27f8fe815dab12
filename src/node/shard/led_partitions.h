#pragma once

// LedPartitions: the partitions that a shard leads, and their terms. It repeats what the shard's groups
// say, in a few cache lines, for work that concerns all of them.

#include <cstdint>
#include <vector>

#include "cluster/ids.h"
#include "ds/partition_set.h"

namespace torc::cluster {

class LedPartitions {
 public:
  explicit LedPartitions(size_t partition_count) : terms_(partition_count) {}

  void Add(PartitionId partition, Term term) {
    set_.Add(partition);
    terms_[partition.value()] = term;
  }
  void Remove(PartitionId partition) { set_.Remove(partition); }

  const PartitionSet& set() const { return set_; }
  Term TermOf(PartitionId partition) const { return terms_[partition.value()]; }

 private:
  PartitionSet set_;
  std::vector<Term> terms_;  // by partition
};

}  // namespace torc::cluster
