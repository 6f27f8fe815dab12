#pragma once

// ThreadMoves: gives partitions that this shard leads to other shards of the node, one at a time. No
// key is copied, the term goes on, and no client is redirected. Both steps run with all shards borrowed:
//
//   1. The shard serves all that others have sent it, and pauses the partition. From then on requests
//      for it wait at their clients' shards.
//   2. Once its units are committed, its leases are back, and no message about it is under way, its
//      tables, its replica and all routes to it change shards at one instant.
//
// A step that finds something in its way is tried again shortly. If that lasts, the move is given up.
// Transactions take the move for a hand-over.

#include <deque>
#include <functional>
#include <utility>

#include "node/groups/message_queue.h"
#include "node/groups/shard_roles.h"

namespace torc::cluster {

class ThreadMoves {
 public:
  // All must outlive it.
  struct Parts {
    ShardCalls* calls;
    CallRouter* router;
    ShardRoles* roles;
    SharedEviction* shared_eviction;
    const MessageQueue* messages;
  };
  ThreadMoves(ShardState* state, Parts parts) : state_(state), parts_(parts) {}
  Peers<ThreadMoves>& peers() { return peers_; }

  // `serve_all` runs the requests that other shards have for this one, and returns false if any is left.
  void set_serve_all(std::function<bool()> serve_all) { serve_all_ = std::move(serve_all); }
  void Add(PartitionId partition, size_t to);
  // Call it before anything else pauses or resumes the partition.
  void GiveUp(PartitionId partition);
  // Advances the first move. Call it between commands.
  void Work() {
    if (!moves_.empty()) [[unlikely]]
      WorkOn();
  }
  MonoUs due() const { return moves_.empty() ? MonoUs(INT64_MAX) : attempt_.try_at; }

 private:
  struct Move {
    PartitionId partition;
    size_t to = 0;
  };
  // The progress of the first move.
  struct Attempt {
    MonoUs try_at{0};
    MonoUs until{INT64_MAX};
    bool has_paused = false;
    bool has_leases = true;
  };

  void WorkOn();
  void Step();
  void End();
  bool IsStillWanted() const;
  // Whether the shard's keyspaces could take a partition, or let one go.
  bool IsAtRest() const;
  bool IsSettled(PartitionId partition) const;
  void Switch(PartitionId partition, ThreadMoves& target);

  ShardState* state_;
  Parts parts_;
  Peers<ThreadMoves> peers_{state_, this};
  std::function<bool()> serve_all_;
  std::deque<Move> moves_;
  Attempt attempt_;
  bool awaits_shards_ = false;
};

}  // namespace torc::cluster
