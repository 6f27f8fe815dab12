#pragma once

// AvailableNode: this process's part in the available keys (available/README.md), between the shards,
// whose clients use them, and the consensus thread, which has the disk and the way to other nodes.
//
// The keys belong to no shard: one lock guards them, and a command runs on its client's thread. What
// has changed is taken by the consensus thread, once a turn for all shards: the log gets it, then
// frames leave, and then replies, which have waited for the number of their batch. So nothing is
// acknowledged, or told to another node, that this one may forget.
//
// Where no prefix is configured there is no such object, and other keys pay one test of a pointer.

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include "available/coordinator.h"
#include "available/keys.h"
#include "command/cluster_face.h"
#include "command/command_registry.h"
#include "command/info.h"
#include "node/available_commands.h"
#include "node/available_log.h"
#include "persist/work_queue.h"
#include "torc/env.h"
#include "torc/status.h"

namespace torc::cluster {

class AvailableNode {
 public:
  // `prefixes` are as configured; what they say holds as long as the process lives.
  AvailableNode(std::vector<std::string> prefixes, std::string_view cluster_name,
                const CommandRegistry& commands);
  AvailableNode(const AvailableNode&) = delete;
  AvailableNode& operator=(const AvailableNode&) = delete;

  // --- Any thread
  bool Takes(std::string_view key) const;
  // The command as it runs on available keys; null: it needs agreement.
  const Command* FormOf(const Command& command) const;
  // Runs a command that FormOf has returned. Returns the batch that its reply waits for. `wakes`: the
  // consensus thread has to hear of it.
  uint64_t Run(CommandContext& context, ArgCursor args, bool* wakes);
  // All batches up to this one are safe.
  uint64_t kept() const { return kept_.load(std::memory_order_acquire); }
  // Nothing can be written down just now.
  bool is_broken() const { return broken_.load(std::memory_order_relaxed); }
  // INFO's section.
  void Show(InfoWriter& out) const;

  // --- The consensus thread's
  struct Disks {
    Disk* disk = nullptr;
    std::string directory{};
    uint64_t boot = 0;  // tells one run of the machine from the next; 0: not known
    WorkQueue* queue = nullptr;
    bool syncs_first = false;  // replies wait for the disk
  };
  // Before clients and frames. The message of an error is for the operator.
  Status Recover(const Disks& disks, NodeId self, uint64_t seed);
  void Learn(const ClusterPicture& picture);
  void Receive(NodeId from, std::string_view payload);
  // Once a turn. True if kept() has grown.
  bool Turn(const std::function<void(const available::Frame&)>& send);
  // When the next turn is due.
  MonoUs next_tick() const { return next_tick_; }
  // Behind the last turn.
  void Close();

 private:
  available::Now Now() const;
  Status CheckPrefixes() const;
  // All that came before the batch, and itself. False: later.
  bool WriteDown(uint64_t batch);
  void Sync();
  void Snapshot();
  void LogRepair(MonoUs now);

  const std::vector<std::string> prefixes_;
  const uint64_t cluster_;
  std::vector<std::unique_ptr<Command>> forms_;  // by the commands' index
  std::vector<AvailableHandler> handlers_;       // likewise

  mutable std::mutex mutex_;
  std::unique_ptr<available::Coordinator> coordinator_;  // by the lock, as the next one
  uint64_t batch_ = 1;                                   // gets what changes now
  std::atomic<uint64_t> kept_ = 0;
  std::atomic<bool> broken_ = false;
  bool is_woken_ = false;  // the consensus thread, for what has changed

  // The consensus thread's own.
  Disks disks_;
  std::unique_ptr<AvailableLog> log_;
  std::string unwritten_;  // after a failure
  std::vector<available::Frame> unsent_;
  uint64_t written_ = 0;  // the last batch that the log has …
  uint64_t synced_ = 0;   // … and the disk
  bool grown_ = false;    // kept_, since the last turn
  size_t syncs_ = 0;      // under way
  MonoUs next_sync_{};
  int snapshot_slot_ = -1;  // the next one of a snapshot under way
  MonoUs next_tick_{};
  ProgressLog repair_log_;
  uint64_t repaired_slots_max_ = 0;  // of the repair under way
};

}  // namespace torc::cluster
