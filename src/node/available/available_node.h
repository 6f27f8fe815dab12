#pragma once

// AvailableNode: this process's part in the available keys (available/README.md), between the shards,
// whose clients use them, and the consensus thread, which has the disk and the way to other nodes.
//
// The keys belong to no shard: one lock guards them, and a command runs on its client's thread. What
// has changed is taken by the consensus thread, once a turn for all shards: the log gets it, then
// frames leave, and then replies, which have waited for the number of their batch. So nothing is
// acknowledged, or told to another node, that this one may forget.
//
// The consensus thread has heartbeats to send, so it does not wait for a long command: what it has for
// the keys is put by until a turn gets the lock. And a large batch is written and sent over several.
//
// Until there is a policy it has no table and no file, and other keys pay one test of a pointer.

#include <absl/functional/function_ref.h>
#include <array>
#include <atomic>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "available/coordinator.h"
#include "command/cluster/cluster_interface.h"
#include "command/command_registry.h"
#include "command/stats/info.h"
#include "node/available/available_commands.h"
#include "node/available/available_log.h"
#include "node/available/available_tier.h"
#include "node/available/available_values.h"
#include "persist/work_queue.h"
#include "torc/env.h"
#include "torc/status.h"

namespace torc::cluster {

class AvailableNode {
 public:
  // `prefixes` are as configured; they hold until CLUSTER POLICY changes something.
  // `process` must outlive it.
  AvailableNode(const std::vector<std::string>& prefixes, std::string_view cluster_name,
                const ProcessServices& process);
  AvailableNode(const AvailableNode&) = delete;
  AvailableNode& operator=(const AvailableNode&) = delete;

  // --- Any thread
  // The command as it runs on available keys, and what it does to them; null: it is refused.
  const Command* FormOf(const Command& command) const { return forms_[command.index].form.get(); }
  const AvailableCommand* HowOf(const Command& command) const { return forms_[command.index].how; }
  // Nothing can be written down just now.
  bool is_broken() const { return broken_.load(std::memory_order_relaxed); }
  // All batches up to this one are safe here, and at so many nodes as far as they wanted that.
  uint64_t kept(available::Copies copies) const {
    return kept_[static_cast<size_t>(copies)].load(std::memory_order_acquire);
  }
  // Other nodes have answered all Fetches up to this batch.
  uint64_t fetched() const { return fetched_.load(std::memory_order_acquire); }
  // Grows whenever reads of the disk tier have ended that a shard has waited for.
  uint64_t cold_reads() const { return cold_reads_; }
  // INFO's section.
  void Show(InfoWriter& out) const;
  ValueMeter& meter() { return meter_; }
  // Whether events of expiry and of other nodes' writes are kept for TakeEvents.
  void WantEvents(bool wants) {
    if (wants_events_ != wants) wants_events_ = wants;
  }
  // Takes over the settings, and adds the counts since the last call. With all shards.
  void Follow(const EngineOptions& options, bool is_removable, KeyspaceStats* stats);
  // True at the first call.
  bool TakeFirstWarning() { return !has_warned_ && !has_warned_.exchange(true); }

  // --- Any thread that has been told of a policy (available_node_keys.cc)
  struct Ran {
    uint64_t batch = 0;  // that the reply waits for
    bool wakes = false;  // the consensus thread has to hear of it
    KeyEvents events{};
  };
  // Runs a command that FormOf has returned.
  Ran Run(const CommandContext& context, available::Copies copies);
  KeyEvents TakeEvents();
  void Prefetch(DbIndex db, std::span<const PreparedCommand> commands);
  // These two need a disk tier.
  ColdReads::Need NeedOf(DbIndex db, const Command& command, Argv argv);
  Spiller::Freed Spill();
  // Asks the other copies for what the call will read. Returns the batch.
  uint64_t Fetch(DbIndex db, const Command& command, Argv argv);
  // As ClusterInterface::ListAvailable.
  int List(DbIndex db, int slot, size_t count_goal, UnixMs now, std::vector<std::string>* keys);
  using IsChosen = absl::FunctionRef<bool(PartitionId)>;
  // The values stand still meanwhile.
  void Read(absl::FunctionRef<void(const Keyspace&)> read);
  // Removes the keys of one database or all, in some slots from `*slot` on, and moves that on.
  Ran Flush(std::optional<DbIndex> db, IsChosen is_chosen, int* slot, available::Copies copies);
  // Removes the best of a few keys, if its Eviction::Score at that shard is at least `score_min`. It has
  // the event if it did.
  Ran Evict(std::span<const PartitionId> partitions, uint64_t score_min, Shard* shard);

  // --- The consensus thread's
  struct Disks {
    Disk* disk = nullptr;
    std::string directory{};
    uint64_t boot = 0;  // tells one run of the machine from the next; 0: not known
    WorkQueue* queue = nullptr;
    bool syncs_first = false;                 // replies wait for the disk
    uint64_t log_bytes_min = 0;               // another file's word of the log's size
    std::optional<AvailablePolicy> policy{};  // the topology's, should the file of it be lost
    std::function<void()> wake{};             // asks for a Turn, from any thread
  };
  // Before clients and frames. The message of an error is for the operator.
  Status Recover(const Disks& disks, NodeId self, uint64_t seed);
  // Null: there has never been one, and nothing below but Adopt and Close may be called.
  const std::shared_ptr<const AvailablePolicy>& policy() const { return policy_; }
  // It is on the disk before it holds.
  Status Adopt(const AvailablePolicy& policy);
  // A slice of the look for keys that the policy's next rules would make strong, as ModeSurvey::Step.
  // After its result it returns nothing until the next change.
  std::optional<std::string> Survey();
  // `keeps_deletions`: somebody whom the cluster map does not show may come back.
  void Learn(const ClusterMap& cluster_map, bool keeps_deletions);
  // For `retention`'s hints. Frames of the nodes `ignored` are dropped.
  void Configure(const available::Retention& retention, std::set<NodeId> ignored);
  uint64_t log_bytes() const;
  // What has changed since it was last set to 0, in bytes of the log.
  size_t& changed_bytes() { return changed_bytes_; }
  void RepairNow();
  // As Coordinator::DropBefore.
  size_t DropBefore(UnixMs time);
  bool has_items() const;
  void Receive(NodeId from, std::string_view payload);
  using Send = std::function<void(const available::Frame&)>;
  // Once a turn. True if kept(), fetched() or cold_reads() has grown.
  bool Turn(UnixMs wall, const Send& send);
  // When the next turn is due.
  MonoUs next_tick() const { return is_behind_ || is_in_batch() ? MonoUs() : next_tick_; }
  // Behind the last turn.
  void Close(UnixMs wall);

 private:
  struct Form {
    const Command* command = nullptr;
    const AvailableCommand* how = nullptr;
    std::unique_ptr<Command> form{};
  };

  // --- available_node_keys.cc; with the lock
  // Around whatever changes items.
  void BeginChanges(available::Now now);
  Ran EndChanges();
  void MoveStats(KeyspaceStats* to);
  // Of the keys that have items in the slot, due or not.
  std::vector<std::pair<uint32_t, std::string>> KeysIn(Slot slot) const;
  void WeighPartitions();

  // --- available_node_files.cc
  Status ReadPolicy();
  Status Open();
  Status CheckPrefixes() const;
  // The batches that were taken. False: later.
  bool WriteDown();
  void Sync();
  // With the lock.
  void Snapshot();

  // These three as well.
  void TakeWhatWaits(available::Now now);
  bool AwaitsTier();
  void LogRepair(MonoUs now);

  // False if there is nothing to be written in this turn.
  bool TakeBatch(UnixMs wall);
  // False if some are left for the next turn.
  bool SendFrames(const Send& send);
  bool is_in_batch() const { return !is_broken() && !(unwritten_.empty() && unsent_.empty()); }

  const uint64_t cluster_;
  const ProcessServices& process_;
  std::vector<Form> forms_;  // by the commands' index

  mutable std::timed_mutex mutex_;
  std::unique_ptr<available::Coordinator> coordinator_;  // by the lock, as the rest of this block
  EngineOptions options_;                                // a copy
  std::unique_ptr<AvailableValues> values_;
  std::unique_ptr<AvailableTier> tier_;  // may be null
  size_t memory_limit_bytes_ = 0;
  bool is_removable_ = false;
  std::shared_ptr<const AvailablePolicy> policy_;  // which only the consensus thread changes
  bool is_woken_ = false;                          // that thread, for what has changed
  std::array<std::atomic<uint64_t>, available::kCopiesKinds> kept_{};
  std::atomic<uint64_t> fetched_ = 0;
  std::atomic<uint64_t> cold_reads_ = 0;
  std::atomic<bool> broken_ = false;
  ValueMeter meter_;
  std::atomic<bool> wants_events_ = false;
  std::atomic<bool> has_events_ = false;
  std::atomic<bool> has_warned_ = false;

  // The consensus thread's own.
  Disks disks_;
  NodeId self_;
  uint64_t seed_ = 0;
  std::set<NodeId> ignored_;
  // For the next turn that gets the lock.
  std::deque<std::pair<NodeId, std::string>> inbox_;
  size_t inbox_bytes_ = 0;
  size_t inbox_read_ahead_ = 0;  // for so many of its first frames the disk tier has been asked
  std::optional<available::Layout> layout_;
  available::Retention retention_;
  bool repairs_now_ = false;
  bool is_behind_ = false;    // the last turn has left some of it
  bool is_settling_ = false;  // more keys are due than the last turn has removed
  size_t changed_bytes_ = 0;
  std::unique_ptr<AvailableLog> log_;
  // The last batch, and those that other nodes had by then: as kept_.
  std::array<uint64_t, available::kCopiesKinds> taken_{};
  std::string unwritten_;  // of a large one, or after a failure
  std::deque<available::Frame> unsent_;
  std::deque<std::pair<uint64_t, available::Frame>> receipts_;  // until their batch is safe
  uint64_t written_ = 0;  // the last batch that the log has …
  uint64_t synced_ = 0;   // … and the disk
  size_t syncs_ = 0;      // under way
  MonoUs next_sync_{};
  std::optional<available::ItemTable::Cursor> snapshot_;  // while one is under way
  std::optional<available::ItemTable::Cursor> survey_;    // likewise
  MonoUs next_tick_{};
  ProgressLog repair_log_;
  uint64_t repaired_slots_max_ = 0;  // of the repair under way
};

}  // namespace torc::cluster
