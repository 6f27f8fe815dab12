#pragma once

// SnapshotReceiver: receives snapshots of partitions from their leaders. Each piece is written to
// the log on arrival, the complete snapshot is loaded on a separate thread, and only then is the
// replica told. So the shard gets ready-made tables, the leader's next entries find their keys, and
// a sender is never ahead of the loading by more than its transfers under way.

#include <functional>
#include <map>
#include <memory>
#include <string_view>

#include "cluster/raft/group_table.h"
#include "node/transfer/snapshot_transfer.h"
#include "node/wire/partition_state.h"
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
    Tier* tier = nullptr;
  };
  // All parts must outlive it.
  explicit SnapshotReceiver(Parts parts) : parts_(std::move(parts)) {}

  // Pieces must arrive in order: a first piece restarts the transfer, one out of sequence is
  // dropped.
  void OnPiece(const TransferPiece& piece, MonoUs now);
  // Hands loaded snapshots to their replicas, and drops stalled transfers. Returns true if the
  // replicas may have output, which must be processed before the next piece.
  bool Deliver(MonoUs now);
  // Returns the snapshot for the replica's StoreStep::kInstall; null if none has arrived.
  std::unique_ptr<LoadedPartition> Take(GroupId group);
  // Whether a snapshot is arriving, being loaded or being freed.
  bool holds_snapshot() const { return !arrivals_.empty() || freeing_count_ > 0; }
  bool Receives(GroupId group) const { return arrivals_.contains(group); }
  // The size of those that are arriving or being loaded.
  uint64_t arrived_bytes() const;

 private:
  struct Arrival {
    TransferPiece first;  // without its bytes
    PartitionState state;
    uint64_t size_bytes = 0;  // so far
    MonoUs heard_at;
    bool is_whole = false;   // all pieces are here; the queue's thread owns `state` and `loaded`
    bool is_loaded = false;  // the queue's thread has given them back
    Loaded loaded = std::unique_ptr<LoadedPartition>();
  };
  bool Install(Arrival* arrival, MonoUs now);
  void Drop(const std::shared_ptr<Arrival>& arrival);

  Parts parts_;
  std::map<GroupId, std::shared_ptr<Arrival>> arrivals_;
  std::map<GroupId, std::unique_ptr<LoadedPartition>> installed_;
  size_t freeing_count_ = 0;
  uint64_t unsynced_bytes_ = 0;  // an upper bound of the snapshot bytes not synced
};

}  // namespace torc::cluster
