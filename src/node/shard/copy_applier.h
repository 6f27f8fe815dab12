#pragma once

// CopyApplier: applies committed units to the shard's copies of partitions that other nodes lead.

#include <deque>
#include <utility>
#include <vector>

#include "node/shard/shard_state.h"
#include "node/wire/compared_range.h"
#include "resp/request_batch.h"

namespace torc::cluster {

class CopyApplier {
 public:
  explicit CopyApplier(ShardState* state);
  ~CopyApplier();
  CopyApplier(const CopyApplier&) = delete;
  CopyApplier& operator=(const CopyApplier&) = delete;

  // Units are batched across partitions: call Replay before anything reads the copies.
  void Apply(PartitionId partition, SharedBytes payload);
  void Replay();

  // With a disk tier, in place of Apply. A unit waits here while its keys are read, and so do the later
  // ones of its partition.
  void ApplyWhenRead(PartitionId partition, SharedBytes payload);
  // Applies those whose keys have come.
  void Resume();
  // Applies all of the partition's, and blocks for the keys that have not.
  void CatchUp(PartitionId partition);
  bool has_waiting() const { return !waiting_.empty(); }
  bool HasWaiting(PartitionId partition) const {
    return has_waiting() && waiting_counts_[partition.value()] > 0;
  }
  // Whether the message must wait for those that do.
  bool HoldsUp(const ToShard& message) const;

  // Replaces the copy with `loaded`, or with an empty one if that is null.
  void Install(PartitionId partition, LoadedPartition* loaded);
  void ReleaseSpareRoom();

 private:
  struct Batch {
    RequestBatch requests;
    std::vector<PartitionId> partitions;  // of each command
  };
  bool has_batched() const { return !batch_.requests.empty() || !records_.requests.empty(); }
  // Begins to read the unit's keys that are on disk.
  bool AwaitsKeys(PartitionId partition, std::string_view payload);
  void Run(DbIndex db, Batch* batched);
  void Compare(PartitionId partition, const ComparedRange& range);
  // An entry cannot be applied: the copy serves nobody until it is rebuilt.
  void NoteFailed(PartitionId partition, std::string_view error);
  void FlushCopies(PartitionId partition, DbIndex db, bool all);
  // The whole copy was replaced: invalidates the keys that tracking clients have read from it.
  void InvalidateCopy(PartitionId partition);

  ShardState* state_;
  Session replay_session_;
  UnitView view_;
  DbIndex db_;  // of batch_
  Batch batch_;
  Batch records_;  // effects in kSystemDb, whose order among the others does not matter
  std::vector<SharedBytes> batch_units_;  // keep alive what the batches point into
  std::vector<PreparedCommand> prepared_;
  std::deque<std::pair<PartitionId, SharedBytes>> waiting_;
  std::vector<uint16_t> waiting_counts_ =
      std::vector<uint16_t>(state_->groups.size());  // by partition
  size_t waiting_bytes_ = 0;
};

}  // namespace torc::cluster
