#pragma once

// MemoryKeeper: keeps a node within its maxmemory and maxdisk, on the consensus thread. It truncates log tails,
// tells leaders how much room their keys have here (shared_eviction.h), and makes writers wait
// (write_window.h). It checks ten times a second, and after each MemoryAccount::StepBytes appended.

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <span>
#include <string_view>
#include <vector>

#include "base/memory.h"
#include "cluster/raft/group_table.h"
#include "node/memory/memory_account.h"
#include "node/memory/node_limits.h"
#include "node/memory/shared_eviction.h"
#include "node/shared/proposal_tracker.h"
#include "node/shared/shard_link.h"
#include "node/shared/shared_node_state.h"
#include "node/transfer/snapshot_receiver.h"
#include "node/transfer/snapshot_sender.h"
#include "persist/work_queue.h"

namespace torc::cluster {

// The memory allowed for the logs of all replicas while memory is not short.
size_t LogMemoryBound(const LiveSettings& settings);

class MemoryKeeper {
 public:
  struct Parts {
    GroupTable* groups = nullptr;
    std::span<const ProposalTracker> trackers{};  // by partition
    SharedNodeState* shared_state = nullptr;
    const LiveSettings* settings = nullptr;
    const SnapshotSender* sender = nullptr;
    const SnapshotReceiver* receiver = nullptr;
    WorkQueue* queue = nullptr;
    std::span<ShardPort* const> shards{};
    std::span<std::vector<ToShard>> messages{};               // by shard
    std::function<AllocatorStats()> read_memory = {};         // of the process
    std::function<void(NodeId, std::string_view)> send = {};  // a forward frame; also to this node
  };
  // All parts must outlive it.
  explicit MemoryKeeper(Parts parts) : parts_(std::move(parts)), shards_(parts_.shards.size()) {}

  void NoteAppended(size_t bytes) {
    appended_bytes_ += static_cast<int64_t>(bytes);
    written_bytes_[0] += static_cast<int64_t>(bytes);
  }
  // Whether a shard that has appended so much must wait for the next Look.
  bool IsStep(size_t shard_bytes) const {
    const auto limit = static_cast<int64_t>(parts_.settings->memory_limit_bytes);
    return limit != 0 &&
           static_cast<int64_t>(shard_bytes * shards_.size()) >= MemoryAccount::StepBytes(limit);
  }
  // Records messages that are about to be sent to the shard.
  void NotePosted(size_t shard, std::span<const ToShard> messages);
  void NoteHeard(NodeId node);
  void NoteGone(NodeId node) { peers_[node] = {.was_reset = true}; }
  // A node of 0.2.0 sends snapshots in stretches only to peers that have sent it a hold message.
  void Greet(NodeId node) const;
  // A partition is sent or received.
  void NoteMove(MonoUs now);
  void NoteArrived(size_t bytes, MonoUs now);
  // Whether further snapshots must wait, because memory is short and the shards have not taken the earlier
  // ones. Until they do, the old copies are not freed either.
  bool HoldsBackSnapshots() const;

  // Handle the reports of a node that has copies of partitions led here.
  void OnRoom(NodeId from, int64_t room_bytes);
  void OnHold(NodeId from, bool holds, MonoUs now);
  void OnDiskExcess(NodeId from, uint64_t excess_bytes, MonoUs now);

  // While no key is written, a look each second is enough.
  void set_idle(bool is_idle) { is_idle_ = is_idle; }
  // Returns true if replicas have output. `may_cut`: logs may be truncated now.
  bool Look(bool may_cut, MonoUs now);
  // Makes the next Look count, whenever the last one was.
  void LookSoon() { due_at_ = MonoUs(INT64_MIN); }
  // When Look must be called even without another event; INT64_MAX: never.
  MonoUs due_at() const { return due_at_; }

 private:
  // Who needs a log's entries. Logs are truncated in this order.
  enum class Need : uint8_t {
    kNextPrimary,  // this node, if it becomes leader
    kAbsent,       // a member that is unresponsive, or needs a snapshot anyway
    kFollower,     // a member that is receiving the entries
    kState,        // a member that is being sent the snapshot that precedes them
  };
  struct Peer {
    bool is_heard = false;  // since the last look
    bool is_greeted = false;
    bool was_reset = false;
    MonoUs heard_at{INT64_MIN / 2};
    MonoUs holds_until{INT64_MIN};
  };
  struct Shard {
    uint64_t posted_bytes = 0;   // total of all units sent to be applied
    uint64_t awaited_bytes = 0;  // posted_bytes at the last periodic report
    uint64_t install_bytes = 0;  // posted_bytes after the last kInstall
    uint64_t loaded_bytes = 0;   // the keys of all kInstall since it had taken the last one
  };
  bool HasUntakenSnapshot(size_t shard) const {
    return parts_.shards[shard]->to_shard.taken_bytes < shards_[shard].install_bytes;
  }
  // Whether a snapshot takes memory that no shard counts as keys.
  bool SnapshotTakesMemory() const;
  Need NeedOf(const Replica& replica, MonoUs now) const;
  // Returns the memory that the logs use afterwards.
  int64_t LimitLogs(int64_t used_bytes, bool may_cut, MonoUs now);
  bool TellCommits(MonoUs now);
  bool DropStaleCopies();
  void ReturnFreePages(const AllocatorStats& stats);
  // Whether entries pile up because the disk tier is slow. Not if it has stopped: one node's disk must
  // not end the writes of all.
  bool IsTierBehind(int64_t limit_bytes, MonoUs now);
  void AgeWrites(MonoUs now);
  void LookAtDisk(MonoUs now);
  std::map<NodeId, Holding> HoldingsByLeader() const;
  MemoryAccount::Figures Measure(int64_t used_bytes, int64_t log_bytes, MonoUs now) const;
  // `room_bytes`: nothing if only the hold has changed.
  void TellPrimaries(std::optional<int64_t> room_bytes, bool tells_hold);
  void SetWindow(MonoUs now);

  Parts parts_;
  MemoryAccount account_;
  std::vector<Shard> shards_;
  std::map<NodeId, Peer> peers_;
  int64_t appended_bytes_ = 0;              // since the last look
  std::array<int64_t, 2> written_bytes_{};  // in this second and the previous
  MonoUs second_ends_at_{INT64_MIN};
  int64_t free_bytes_ = INT64_MAX;
  MonoUs tell_at_{INT64_MIN};
  MonoUs due_at_{INT64_MAX};
  MonoUs moves_until_{INT64_MIN};
  NodeLimits disk_limits_;  // on the cold keys here
  bool is_idle_ = false;
  bool has_arrivals_ = false;  // since the last look
  bool is_purging_ = false;
  uint64_t applied_bytes_ = 0;  // of entries, by all shards
  MonoUs applied_at_{};         // when that last grew, or none was waiting
  bool holds_ = false;          // this node is above its maxmemory
  bool is_far_ahead_ = false;   // responsive followers lag so far that the logs exceed their bound
  bool is_held_ = false;        // writers wait: because of is_far_ahead_, or some node's hold
  bool was_written_ = false;    // since room was last reported
};

}  // namespace torc::cluster
