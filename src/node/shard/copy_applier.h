#pragma once

// CopyApplier: applies committed units to the shard's copies of partitions that other nodes lead.

#include <vector>

#include "node/shard/shard_state.h"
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
  // Replaces the copy with `loaded`, or with an empty one if that is null.
  void Install(PartitionId partition, LoadedPartition* loaded);
  void ReleaseSpareRoom();

 private:
  bool has_batched() const { return !batch_.empty() || !records_.empty(); }
  void Run(DbIndex db, RequestBatch* batch);
  void FlushCopies(PartitionId partition, DbIndex db, bool all);
  // The whole copy was replaced: invalidates the keys that tracking clients have read from it.
  void InvalidateCopy(PartitionId partition);

  ShardState* state_;
  Session replay_session_;
  UnitView view_;
  DbIndex db_;  // of batch_
  RequestBatch batch_;
  RequestBatch records_;  // effects in kSystemDb, whose order among the others does not matter
  std::vector<SharedBytes> batch_units_;  // keep alive what the batches point into
  std::vector<PreparedCommand> prepared_;
};

}  // namespace torc::cluster
