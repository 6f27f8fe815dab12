#pragma once

// StoreWatch: tells the node what is amiss in a shard's stores: the partitions that have damaged rows
// in the disk tier, and from the first shard what concerns the whole process.

#include "node/shard/shard_state.h"

namespace torc::cluster {

class StoreWatch {
 public:
  explicit StoreWatch(ShardState* state) : state_(state) {}

  // Between turns.
  void Look(MonoUs now);

 private:
  void LookAtPartitions(const KeyspaceTier& tier);
  void LookAtProcess(const KeyspaceTier* tier);

  ShardState* state_;
  MonoUs look_at_{INT64_MIN};
  bool has_damaged_rows_ = false;  // at the last look
  bool has_damaged_files_ = false;
};

}  // namespace torc::cluster
