#pragma once

// ShardGroups: a shard's part in the groups of a cluster. Its partitions are in one of two places:
// those that this node leads in the shard's own keyspace, where clients, expiry, eviction, SCAN and
// FLUSHALL find them; copies of what others lead in a second engine shard on the same thread, which
// knows no client and never expires anything. A change of role moves a partition from one to the
// other.
//
// What commands change here leaves as units of effects for the consensus thread, and their replies
// wait until the group has committed them. A reply that only read waits for what it may have seen, and for
// proof that this node still leads, unless a lease says so.
//
// With several shards each has the groups of its own partitions. Whoever has borrowed a shard (see
// loop/THREADS.md) works on its groups, too: units get their numbers and leave through their own
// shard, in order, and the client's shard hears when the group has committed them.

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "command/reply_queue.h"
#include "command/tracking.h"
#include "engine/background_work.h"
#include "node/memory/capacity_watch.h"
#include "node/memory/shared_eviction.h"
#include "node/shard/call_router.h"
#include "node/shard/copy_applier.h"
#include "node/shard/shard_metadata.h"
#include "node/shard/shard_state.h"
#include "node/shard/unit_proposer.h"
#include "node/transfer/move_slices.h"
#include "node/txn/shard_transactions.h"

namespace torc::cluster {

class ShardGroups final : public BackgroundWork {
 public:
  using Parts = ShardGroupsParts;
  // All parts must outlive it.
  explicit ShardGroups(Parts parts);
  ~ShardGroups() override;
  ShardGroups(const ShardGroups&) = delete;
  ShardGroups& operator=(const ShardGroups&) = delete;

  // Gives it the ShardGroups of all shards, by index, itself included. Call it before any shard's
  // first turn.
  void Join(std::vector<ShardGroups*> shards);

  // --- The loop's calls
  // Handles the consensus thread's messages; true if held replies may be released.
  bool BeginTurn();
  // Whether held replies may be released. Resets the flag.
  bool TakeRelease() { return std::exchange(state_.release, false); }
  // Whether requests that waited for a hand-over, a copy or room are tried again, on all shards.
  bool TakeResumed();
  // Whether writers are waiting for room in the write window.
  bool holds_writers() const { return state_.window.is_awaited(); }
  const CopyReads& copy_reads() const { return state_.copy_reads; }
  bool pausing() const { return !state_.paused.empty(); }
  // Another shard's client asks for a partition that waits for a hand-over.
  bool IsPaused(PartitionId partition) const { return state_.paused.Has(partition); }
  // What the replies of the commands that ran since the last call wait for. `is_told`: the client
  // also gets what it has not asked for just now, which may tell of any change so far. For
  // ReplyQueue::HoldNew.
  uint64_t EndRun(bool is_told);
  // Sends the turn's units and other messages to the consensus thread.
  void HandOver() { state_.HandOver(); }
  // Call it before borrowed shards are given back.
  void EndBorrow();
  // Whether messages, or work that they asked for, are ready to be handled.
  bool HasMessages() const {
    return (handled_ < messages_.size() && !at_checkpoint_ && !MustWait(messages_[handled_])) ||
           checkpoint_waits_ || transactions_.has_work() ||
           (state_.saver.busy() && !move_slices_.is_spread() &&
            !state_.parts.shard->keyspace().locks().locks_keys());
  }
  class PutAside;  // put_aside.h
  void DropTouches();
  ShardTransactions& transactions() { return transactions_; }
  bool has_locks() const { return !state_.locks.empty(); }
  CommitWaits& waits() { return state_.waits; }
  Keyspace& copies() { return state_.copies(); }  // partitions that others lead

  // --- For commands that other nodes have to run (loop/forward/node_forwarder.h)
  const ClusterMap& cluster_map() const { return state_.cluster_map; }
  CallRouter& router() { return router_; }
  // Who leads a slot, as a place in the cluster map's nodes; kNobody: that is not known.
  uint16_t PrimaryOf(int slot) const { return state_.PrimaryOf(state_.PartitionOfSlot(slot)); }
  uint64_t role_changes() const { return role_changes_; }  // counts changes in who leads what

  // --- Recovery, before there are clients: committed units and states go into the copies. Of the
  // first shard, for all.
  void Recover(ToShard message);
  void EndRecovery();
  // A client may be quicker than the first cluster map: its request waits for that.
  void AwaitClusterMap();
  Status LoadBase(const std::string& path);
  // Applies a change of users or functions that a client of another node has made.
  void FollowText(const SharedChange& change) {
    metadata_.FollowText(change, ShardMetadata::When::kAtStart);
  }

  // A slice of what no client waits for: shard_background.cc. True if memory is still to be freed.
  bool WorkBetweenTurns();

  // --- BackgroundWork: a checkpoint under way, of the first shard for all
  bool Step() override;
  bool HasStep() const override { return checkpoint_.under_way(); }
  void EveryTick() override;
  bool WaitsForTime() const override { return false; }

 private:
  void Handle(ToShard& message);
  void HandleForNode(ToShard& message);  // one that is about no partition
  // Handles messages up to the next that asks for a checkpoint, or has to wait.
  void HandleMessages();
  void RefillMessages();
  int64_t MessagesSliceUs();
  void Prefetch(const ToShard& message) const;
  // A partition cannot move while a command that has yielded is using its keys.
  bool MustWait(const ToShard& message) const;
  void BeginCheckpoint();
  void Lead(PartitionId partition, Term term);
  void Pause(PartitionId partition);
  void Follow(PartitionId partition);
  // Requests for partitions that have just lost their primary wait for the next one.
  void AwaitPrimaries();
  void Commit(PartitionId partition, UnitNumber number);
  void AdoptSeed(uint64_t seed);  // with all shards
  // Clients that wait for keys of the partition, watch them, keep copies of them or listen to its
  // shard channels would hear no more of it here: they are told. With all shards.
  enum class Loss : bool { kDeposed, kHandedOver };
  void EndListening(PartitionId partition, Loss loss);
  void FlushForOther(PartitionId partition, Term term, UnitNumber number,
                     std::optional<DbIndex> db);
  void TakePublished(const std::vector<std::string>& channel_and_message);
  void TouchUnsettled();
  void ReleaseSpareRoom();
  // Does a slice of the scan that a change of the available-key policy needs. True if there is
  // more.
  bool Survey();

  ShardState state_;
  std::vector<ShardGroups*> shards_{this};
  TrackingFeed copies_ear_;  // for tracking clients that read copies
  ShardMetadata metadata_{&state_};
  ShardTransactions transactions_{&state_, [this] { return EndRun(false); }};
  CallRouter router_{&state_, &metadata_, &transactions_.coordinator()};
  UnitProposer proposer_{&state_};
  CopyApplier applier_{&state_};
  ShardCheckpoint checkpoint_;
  UnitNumber checkpoint_number_ = 0;
  std::vector<ToShard> messages_;
  size_t handled_ = 0;                  // of messages_
  int64_t messages_cut_at_cpu_us_ = 0;  // 0: there is no long backlog of messages
  uint16_t slow_turns_ = 0;             // a bit for each of the last such turns
  MonoUs release_room_at_{INT64_MIN};
  bool at_checkpoint_ = false;     // the next message asks for one: all shards wait for the instant
  bool awaits_seed_ = false;       // messages wait until all shards have the cluster's seed
  bool checkpoint_waits_ = false;  // until another shard can handle what came before it
  MoveSlices move_slices_;
  SharedEviction shared_eviction_{&state_.parts.shard->eviction(), &state_.parts.shard->keyspace(),
                                  &state_.copies(), state_.parts.shared_state};
  CapacityWatch capacity_;  // the first shard's, for all
  MonoUs capacity_at_{INT64_MIN};
  uint64_t role_changes_ = 0;
  bool may_publish_ = false;
};

}  // namespace torc::cluster
