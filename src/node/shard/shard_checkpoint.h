#pragma once

// ShardCheckpoint: a point-in-time snapshot of all partitions of the process, led or copied, in one
// RDB file. It is the base of the cluster's log, and is written in slices by the forkless snapshot.

#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>

#include "engine/snapshots.h"
#include "persist/snapshot_job.h"
#include "persist/work_queue.h"
#include "store/keyspace.h"
#include "store/tier/cold_store.h"
#include "torc/env.h"

namespace torc::cluster {

class ShardCheckpoint {
 public:
  struct Parts {
    Snapshots* snapshots = nullptr;  // BGSAVE must not run meanwhile
    Disk* disk = nullptr;
    WorkQueue* queue = nullptr;
  };
  // All parts must outlive it.
  explicit ShardCheckpoint(Parts parts) : parts_(parts) {}
  ~ShardCheckpoint();
  ShardCheckpoint(const ShardCheckpoint&) = delete;
  ShardCheckpoint& operator=(const ShardCheckpoint&) = delete;

  // Fixes the instant that the checkpoint shows. False if another snapshot is under way.
  bool Begin(std::span<Keyspace* const> all, const std::string& path);
  bool under_way() const { return job_ != nullptr; }
  size_t backlog_bytes() const { return job_ == nullptr ? 0 : job_->backlog_bytes(); }
  // A checkpoint holds on to partitions that were replaced or flushed after it began. A node that
  // needs that memory cancels it, but not each time: the log grows until one is finished.
  bool may_cancel() const { return under_way() && unfinished_count_ < kUnfinishedMax; }
  void Cancel() { job_->Cancel(); }
  // Does a slice of the work. Returns true if the next slice may follow at once.
  bool Step();
  // Returns the file's size or the failure, once, when the checkpoint is done.
  std::optional<StatusOr<uint64_t>> TakeResult();

 private:
  // Enough for a node whose copies are all replaced.
  static constexpr int kUnfinishedMax = 40;
  void End();

  Parts parts_;
  std::unique_ptr<SnapshotJob> job_;
  int unfinished_count_ = 0;  // consecutive failed or cancelled checkpoints
};

// Loads a checkpoint into the keyspaces that own its partitions, which must be empty. Blocks.
// `lost_count` is as in ColdImport.
Status LoadCheckpoint(Disk* disk, const std::string& path, const Services& services,
                      const std::function<Keyspace&(PartitionId)>& owner,
                      const OpenColdArchive& open_archive, uint64_t* lost_count);

}  // namespace torc::cluster
