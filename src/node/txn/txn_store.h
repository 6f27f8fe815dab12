#pragma once

// TxnStore: what a participant writes to its partitions. A transaction's record is a string in
// kSystemDb, so the log, checkpoints, moves and undo carry it like any key. Each call is one unit.

#include <map>
#include <span>
#include <string>
#include <vector>

#include "node/txn/scratch.h"

namespace torc::cluster {

class TxnStore {
 public:
  // `state` must outlive it.
  explicit TxnStore(ShardState* state) : state_(state), replayer_(state->parts.shard) {}

  // Applies the effects, and writes the record if there is one; then removes those of `erased`.
  void Write(PartitionId partition, std::span<const KeptEffect> effects, const TxnRecord* record,
             std::span<const TxnId> erased);
  std::vector<TxnRecord> RecordsOf(PartitionId partition);

 private:
  std::string KeyOf(PartitionId partition, TxnId id);
  void Apply(PartitionId partition, const KeptEffect& effect);
  void Flush(PartitionId partition, const KeptEffect& flush);

  ShardState* state_;
  EffectReplayer replayer_;
  std::map<PartitionId, std::string> tags_;  // a hash tag in each
};

}  // namespace torc::cluster
