#pragma once

// MemoryKeeper: holds a node to its maxmemory, on the consensus thread. It cuts log tails, tells
// primaries how much room their keys have here (shared_eviction.h), and has writers wait
// (write_window.h). It looks ten times a second, and whenever a step's worth of bytes was appended.

#include <cstdint>
#include <functional>
#include <map>
#include <span>
#include <string_view>
#include <vector>

#include "cluster/raft/group_table.h"
#include "node/driver/proposal_tracker.h"
#include "node/memory/memory_account.h"
#include "node/shard_link.h"
#include "node/shared_node_state.h"
#include "node/transfer/snapshot_sender.h"
#include "persist/work_queue.h"

namespace torc::cluster {

// What the logs of all replicas may take while memory is not short.
size_t LogMemoryBound(const LiveSettings& settings);

class MemoryKeeper {
 public:
  struct Parts {
    GroupTable* groups = nullptr;
    std::span<const ProposalTracker> trackers{};  // by partition
    SharedNodeState* shared_state = nullptr;
    const LiveSettings* settings = nullptr;
    const SnapshotSender* sender = nullptr;
    WorkQueue* queue = nullptr;
    std::span<ShardPort* const> shards{};
    std::span<std::vector<ToShard>> messages{};               // by shard
    std::function<void(NodeId, std::string_view)> send = {};  // a forward frame; to itself, too
  };
  // All parts must outlive it.
  explicit MemoryKeeper(Parts parts) : parts_(std::move(parts)), shards_(parts_.shards.size()) {}

  void NoteAppended(size_t bytes) { appended_bytes_ += static_cast<int64_t>(bytes); }
  // These messages are about to leave for the shard.
  void NotePosted(size_t shard, std::span<const ToShard> messages);
  void NoteHeard(NodeId node);
  void NoteGone(NodeId node) { peers_.erase(node); }
  // A partition is sent or received.
  void NoteMove(MonoUs now);
  void NoteArrived(size_t bytes, MonoUs now);
  // Its release takes a state whose length is not known yet.
  bool TakesStreams(NodeId node) const;

  // What a node with copies of this one's partitions has said.
  void OnRoom(NodeId from, int64_t room_bytes);
  void OnHold(NodeId from, bool holds, MonoUs now);

  // True if replicas have output. `may_cut`: logs may be made shorter now.
  bool Look(bool may_cut, MonoUs now);
  // Of a look that no other event brings; INT64_MAX: none.
  MonoUs due_at() const { return due_at_; }

 private:
  // Who needs a log; the first ones are cut first.
  enum class Need : uint8_t {
    kNextPrimary,  // this node, should it come to lead
    kAbsent,       // a member that does not answer, or needs the whole state anyway
    kFollower,     // one that is taking it
    kState,        // one that is being sent the state before it
  };
  struct Peer {
    bool is_heard = false;  // since the last look
    bool is_greeted = false;
    bool has_greeted = false;
    MonoUs heard_at{INT64_MIN / 2};
    MonoUs holds_until{INT64_MIN};
  };
  struct Shard {
    uint64_t posted_bytes = 0;   // of units to apply, ever
    uint64_t awaited_bytes = 0;  // the same when room was last told
  };
  Need NeedOf(const Replica& replica, MonoUs now) const;
  // Returns what the logs take afterwards.
  int64_t LimitLogs(int64_t used_bytes, bool may_cut, MonoUs now);
  bool TellCommits(MonoUs now);
  bool DropStaleCopies();
  void ReturnFreePages();
  MemoryAccount::Figures Measure(int64_t used_bytes, int64_t log_bytes, MonoUs now) const;
  // `room_bytes`: nothing if only the hold has changed.
  void TellPrimaries(std::optional<int64_t> room_bytes, bool tells_hold);
  void SetWindow(MonoUs now);

  Parts parts_;
  MemoryAccount account_;
  std::vector<Shard> shards_;
  std::map<NodeId, Peer> peers_;
  int64_t appended_bytes_ = 0;  // since the last look
  int64_t free_bytes_ = INT64_MAX;
  MonoUs tell_at_{INT64_MIN};
  MonoUs due_at_{INT64_MAX};
  MonoUs moves_until_{INT64_MIN};
  bool has_arrivals_ = false;  // since the last look
  bool is_purging_ = false;
  bool holds_ = false;         // this node is above its maxmemory
  bool is_far_ahead_ = false;  // of followers that answer: their entries would have to be cut
  bool is_held_ = false;       // by either, or by another node
  bool was_written_ = false;   // since room was last told
};

}  // namespace torc::cluster
