#pragma once

// ShardInbox: carries out what the replicas and the consensus thread tell a shard (ToShard), in order and in
// slices, by handing each message to the part that it concerns.

#include <string>
#include <vector>

#include "command/observers/tracking.h"
#include "node/groups/shard_roles.h"
#include "node/groups/shard_upkeep.h"
#include "node/groups/thread_moves.h"

namespace torc::cluster {

class ShardInbox {
 public:
  // All must outlive it.
  struct Parts {
    MessageQueue* messages;
    CopyApplier* applier;
    ShardCalls* calls;
    ShardRoles* roles;
    ThreadMoves* thread_moves;
    ShardMetadata* metadata;
    SharedEviction* shared_eviction;
    ShardUpkeep* upkeep;
  };
  ShardInbox(ShardState* state, Parts parts);
  ~ShardInbox();
  ShardInbox(const ShardInbox&) = delete;
  ShardInbox& operator=(const ShardInbox&) = delete;
  Peers<ShardInbox>& peers() { return peers_; }

  // Handles a slice of messages, up to the next that asks for a checkpoint or has to wait.
  void Work();
  // Begins a checkpoint for which another shard was not ready.
  void RetryCheckpoint() {
    if (std::exchange(checkpoint_waits_, false))
      state_->parts.run_alone([this] { BeginCheckpoint(); });
  }
  bool has_work() const { return MayHandleNext() || checkpoint_waits_; }
  // Reads of the disk tier have ended.
  void NoteColdReads() { has_cold_news_ = true; }

  // --- Recovery, before clients connect: committed units and snapshots go into the copies. Called
  // on the first shard, for all shards.
  Status LoadBase(const std::string& path, DamagedKeys damaged);
  void Recover(ToShard message);
  void EndRecovery();
  // Makes requests that arrive before the first cluster map wait for it.
  void AwaitClusterMap();

 private:
  bool MayHandleNext() const {
    return !parts_.messages->empty() && !at_checkpoint_ && !MustWait(parts_.messages->front());
  }
  // A partition cannot move while a command that has yielded is using its keys.
  bool MustWait(const ToShard& message) const;
  void Handle(ToShard& message);
  void HandleForNode(ToShard& message);  // for a message that concerns no partition
  void Commit(PartitionId partition, UnitNumber number);
  // BeginCheckpoint and AdoptSeed run with all shards borrowed.
  void BeginCheckpoint();
  void AdoptSeed(uint64_t seed);
  std::vector<Keyspace*> AllKeyspaces() const;

  ShardState* state_;
  Parts parts_;
  LocalReads* reads_ = &parts_.calls->local_reads();
  Peers<ShardInbox> peers_{state_, this};
  TrackingFeed copies_ear_;     // for tracking clients that read copies
  bool at_checkpoint_ = false;  // the next message is kCheckpoint: waits for all shards to reach it
  bool checkpoint_waits_ = false;  // another shard cannot yet handle its earlier messages
  bool awaits_seed_ = false;       // messages wait until all shards have the cluster's seed
  bool has_cold_news_ = false;
};

}  // namespace torc::cluster
