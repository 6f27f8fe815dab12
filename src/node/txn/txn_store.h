#pragma once

// TxnStore: what a participant writes to its partitions. A transaction's record is a string in
// kSystemDb, so the log, checkpoints, moves and undo carry it like any key.

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "node/txn/scratch.h"

namespace torc::cluster {

class TxnStore {
 public:
  // `state` must outlive it.
  explicit TxnStore(ShardState* state) : state_(state), replayer_(state->parts.shard) {}

  // One unit: applies the effects, writes the record if there is one, and removes those of `erased`.
  // `reads` are kept beside the record, and go with it.
  void Write(PartitionId partition, std::span<const KeptEffect> effects, const TxnRecord* record,
             std::span<const TxnId> erased, const LockRequest& reads = {});
  std::vector<TxnRecord> RecordsOf(PartitionId partition);
  LockRequest ReadsOf(PartitionId partition, TxnId id);
  // One unit that writes and erases the record without a name: only the log has it.
  void LogHandedInterests(PartitionId partition, std::string_view interests);

  // --- Any record, by its name. The kinds of records differ in the length of their names
  Words NamesOf(PartitionId partition, size_t name_bytes);
  // Of one that exists. Valid until the next call.
  std::string_view Get(PartitionId partition, std::string_view name);
  // `feed`: of the shard that holds this one. These two join the unit that is open.
  void Put(PartitionId partition, std::string_view name, std::string_view value, EffectFeed* feed);
  void Erase(PartitionId partition, const Words& names);

 private:
  const std::string& TagOf(PartitionId partition);
  bool Has(PartitionId partition, std::string_view name);
  void Apply(PartitionId partition, const KeptEffect& effect);
  void Flush(PartitionId partition, const KeptEffect& flush);

  ShardState* state_;
  EffectReplayer replayer_;
  std::vector<std::string> tags_;  // by partition: a hash tag in it, once one was needed
  std::string key_;
};

}  // namespace torc::cluster
