#pragma once

// SnapshotReceiver: whole partitions that primaries send. Each piece goes to the log as it comes; the
// whole is loaded on a thread of its own; only then does the replica hear of it. So the shard gets
// tables that are ready, the primary's next entries find their keys, and a sender is never ahead of
// the loading by more than it has under way.

#include <functional>
#include <map>
#include <memory>
#include <string_view>

#include "cluster/raft/group_table.h"
#include "node/transfer/partition_state.h"
#include "node/transfer/snapshot_transfer.h"
#include "persist/work_queue.h"
#include "wal/write_ahead_log.h"

namespace torc::cluster {

class SnapshotReceiver {
 public:
  using Loaded = StatusOr<std::unique_ptr<LoadedPartition>>;
  struct Parts {
    GroupTable* groups = nullptr;
    WriteAheadLog* log = nullptr;
    WorkQueue* queue = nullptr;
    std::function<Loaded(PartitionState)> load = {};  // called on the queue's thread
  };
  // All parts must outlive it.
  explicit SnapshotReceiver(Parts parts) : parts_(std::move(parts)) {}

  // Pieces come in order: a first one starts over, one that does not follow is dropped.
  void OnPiece(const TransferPiece& piece, MonoUs now);
  // Tells replicas of the states that are loaded, and forgets those whose end does not come. True if
  // there is output of theirs, which must be done before the next piece.
  bool Deliver(MonoUs now);
  // For the replica's StoreStep::kInstall; null if no state has come.
  std::unique_ptr<LoadedPartition> Take(GroupId group);

 private:
  struct Arrival {
    TransferPiece first;  // without its bytes
    PartitionState state;
    MonoUs heard_at;
    bool is_whole = false;   // the queue's thread has `state` and `loaded`
    bool is_loaded = false;  // it has given them back
    Loaded loaded = std::unique_ptr<LoadedPartition>();
  };
  bool Install(Arrival* arrival, MonoUs now);
  void Drop(const std::shared_ptr<Arrival>& arrival);

  Parts parts_;
  std::map<GroupId, std::shared_ptr<Arrival>> arrivals_;
  std::map<GroupId, std::unique_ptr<LoadedPartition>> installed_;
  uint64_t unsynced_bytes_ = 0;  // an upper bound of the snapshot bytes not synced
};

}  // namespace torc::cluster
