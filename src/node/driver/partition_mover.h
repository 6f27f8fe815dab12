#pragma once

// PartitionMover: sends and receives whole partitions (Raft's InstallSnapshot) for replicas that are
// behind the log, at the pace and within the memory that the settings allow.

#include <functional>
#include <memory>
#include <string_view>

#include "node/driver/driver_context.h"
#include "node/driver/log_compactor.h"
#include "node/memory/memory_keeper.h"
#include "node/transfer/move_pace.h"
#include "node/transfer/move_progress.h"
#include "node/transfer/snapshot_receiver.h"
#include "node/transfer/snapshot_sender.h"

namespace torc::cluster {

class PartitionMover {
 public:
  // Needs the context's node, log and bus. `forward` also delivers to this node itself.
  PartitionMover(DriverContext* context, LogCompactor* compactor,
                 std::function<void(NodeId to, std::string_view payload)> forward);

  SnapshotSender& sender() { return *sender_; }
  SnapshotReceiver& receiver() { return *receiver_; }
  MemoryKeeper& memory() { return *memory_; }
  MovePace& pace() { return pace_; }

  void OnTransfer(std::string_view payload);
  // Sends what may leave now.
  void Pump(MonoUs now);
  // Reports the moves' progress to the log and the shared state, and adjusts their pace.
  void PublishProgress(MonoUs now);

 private:
  DriverContext* context_;
  LogCompactor* compactor_;
  std::unique_ptr<WorkQueue> load_queue_;
  std::unique_ptr<SnapshotSender> sender_;
  std::unique_ptr<SnapshotReceiver> receiver_;
  std::unique_ptr<MemoryKeeper> memory_;
  MovePace pace_;
  MoveProgress progress_;
  MonoUs full_said_at_{INT64_MIN / 2};
  Epoch filled_epoch_;  // of the last topology whose copies for this node have all arrived
};

}  // namespace torc::cluster
