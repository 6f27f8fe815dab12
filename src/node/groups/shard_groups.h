#pragma once

// ShardGroups: a shard's side of the cluster's Raft groups. Partitions that this node leads are in
// the shard's own keyspace, where clients, expiry, eviction, SCAN and FLUSHALL find them. Copies of
// partitions that other nodes lead are in a second engine shard on the same thread, which has no
// clients and never expires anything. A change of role moves a partition from one to the other.
//
// The changes that commands make go to the replicas as units of effects, and the replies
// wait until the group has committed them. The reply to a read waits until the writes it may have
// seen are committed and, unless a lease holds, until the group confirms that this node still
// leads.
//
// With several shards, each has the groups of its own partitions. A thread that has borrowed a
// shard (loop/THREADS.md) also works on that shard's groups: units are numbered and sent by their
// own shard, in order, and the client's shard is notified when they are committed.

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "command/observers/tracking.h"
#include "command/session/reply_queue.h"
#include "engine/background_work.h"
#include "node/groups/call_router.h"
#include "node/groups/shard_calls.h"
#include "node/groups/shard_cluster.h"
#include "node/groups/thread_moves.h"
#include "node/groups/unit_proposer.h"
#include "node/integrity/copy_comparer.h"
#include "node/integrity/store_watch.h"
#include "node/memory/capacity_watch.h"
#include "node/memory/shared_eviction.h"
#include "node/reads/local_reads.h"
#include "node/shard/copy_applier.h"
#include "node/shard/load_meter.h"
#include "node/shard/shard_metadata.h"
#include "node/shard/shard_state.h"
#include "node/transfer/move_slices.h"

namespace torc::cluster {

class ShardGroups final : public BackgroundWork {
 public:
  using Parts = ShardGroupsParts;
  // All parts must outlive it.
  explicit ShardGroups(Parts parts);
  ~ShardGroups() override;
  ShardGroups(const ShardGroups&) = delete;
  ShardGroups& operator=(const ShardGroups&) = delete;

  // Sets the ShardGroups of all shards, by index, including this one. Call it before any shard's
  // first turn.
  void Join(std::vector<ShardGroups*> shards);

  // --- Called by the loop
  // Handles the replicas' messages. Returns true if held replies may be released.
  // `has_cold_news`: reads of the disk tier have ended.
  bool BeginTurn(bool has_cold_news = false);
  // Whether held replies may be released. Resets the flag.
  bool TakeRelease() { return std::exchange(state_.release, false); }
  // The causes for which all shards should wake their parked commands. Each is told once.
  WaitCauses TakeEndedWaits();
  // Whether writers are waiting for room in the write window.
  bool holds_writers() const { return state_.window.is_awaited(); }
  const CopyReads& copy_reads() const { return state_.copy_reads; }
  bool pausing() const { return !state_.paused.empty(); }
  // Whether the partition waits for a hand-over. Thread-safe, for other shards' clients.
  bool IsPaused(PartitionId partition) const { return state_.paused.Has(partition); }
  // Returns the ticket, for ReplyQueue::HoldNew, that the replies of the commands since the last
  // call wait for; 0 if none. `is_told`: the client also gets pushed messages, which may reveal any
  // change so far.
  uint64_t EndRun(bool is_told);
  // Makes the units and other messages so far available to the replicas.
  void HandOver() { state_.HandOver(); }
  // Hands them over, and makes a turn of the replicas: they write, send and commit.
  void Drive();
  bool wants_drive() const {
    return wants_drive_ || state_.has_handed_over || state_.available.has_output();
  }
  // Call it before borrowed shards are given back.
  void EndBorrow();
  // Whether messages, or work that they asked for, are ready to be handled.
  bool HasMessages() const {
    return (handled_ < messages_.size() && !at_checkpoint_ && !MustWait(messages_[handled_])) ||
           checkpoint_waits_ || calls_.has_work() || state_.available.has_work() ||
           (state_.saver.busy() && !move_slices_.is_spread() &&
            !state_.parts.shard->keyspace().locks().locks_keys());
  }
  class PutAside;  // put_aside.h
  void DropTouches();
  ShardCalls& calls() { return calls_; }
  bool has_locks() const { return !state_.locks.empty(); }
  ThreadMoves& thread_moves() { return thread_moves_; }
  // When the next turn is due, by ShardGroupsParts::now.
  MonoUs due() const {
    return std::min(
        {calls_.due(), thread_moves_.due(), state_.available.due(), comparer_.due(), reads_.due()});
  }
  LoadMeter& load() { return load_; }
  CommitWaits& waits() { return state_.waits; }
  Keyspace& copies() { return state_.copies(); }  // partitions that others lead

  // --- For commands that other nodes have to run (loop/forward/node_forwarder.h)
  const ClusterMap& cluster_map() const { return state_.cluster_map; }
  CallRouter& router() { return router_; }
  // The index of the slot's leader in the cluster map's nodes; kNobody if unknown.
  uint16_t PrimaryOf(int slot) const { return state_.PrimaryOf(state_.PartitionOfSlot(slot)); }
  uint16_t NearestCopyOf(int slot) const {
    return state_.cluster_map.NearestCopy(state_.PartitionOfSlot(slot));
  }
  uint64_t role_changes() const { return state_.role_changes; }

  // --- Recovery, before clients connect: committed units and snapshots go into the copies. Called
  // on the first shard, for all shards.
  void Recover(ToShard message);
  void EndRecovery();
  // Makes requests that arrive before the first cluster map wait for it.
  void AwaitClusterMap();
  Status LoadBase(const std::string& path, DamagedKeys damaged);
  // Applies a change of users or functions that a client of another node has made.
  void FollowText(const SharedChange& change) {
    metadata_.FollowText(change, ShardMetadata::When::kAtStart);
  }

  // Does a slice of background work (shard_background.cc). Returns true if more is ready to do.
  bool WorkBetweenTurns();

  // --- BackgroundWork: the first shard writes the checkpoint for all shards
  bool Step() override;
  bool HasStep() const override { return checkpoint_.under_way(); }
  void EveryTick() override;
  bool WaitsForTime() const override { return false; }

 private:
  friend class ThreadMoves;

  void Handle(ToShard& message);
  void HandleForNode(ToShard& message);  // for a message that concerns no partition
  // Handles messages up to the next that asks for a checkpoint, or has to wait.
  void HandleMessages();
  void RefillMessages();
  int64_t MessagesSliceUs();
  void Prefetch(const ToShard& message) const;
  // A partition cannot move while a command that has yielded is using its keys.
  bool MustWait(const ToShard& message) const;
  void BeginCheckpoint();
  void Lead(PartitionId partition, Term term);
  void Pause(PartitionId partition, uint64_t number);
  void Follow(PartitionId partition);
  // Takes the partition out of the keyspace that clients see.
  PartitionData StopServing(PartitionId partition);
  // Requests for partitions that have just lost their primary wait for the next one.
  void AwaitPrimaries();
  void Commit(PartitionId partition, UnitNumber number);
  void AdoptSeed(uint64_t seed);  // runs with all shards borrowed
  // Notifies the clients that block on, watch or track keys of the partition, or subscribe to its
  // shard channels: this node will have no more events for them. Runs with all shards borrowed.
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
  CopyApplier applier_{&state_};
  ShardCalls calls_{&state_, [this] { return EndRun(false); }, &applier_};
  LocalReads& reads_ = calls_.local_reads();
  CallRouter router_{&state_, &metadata_, &calls_, &applier_};
  ShardCluster cluster_{&state_, &metadata_, &calls_};
  UnitProposer proposer_{&state_, &reads_, &calls_.events()};
  CopyComparer comparer_{&state_, &reads_,
                         std::bind_front(&UnitProposer::ProposeWithoutChange, &proposer_)};
  StoreWatch store_watch_{&state_};
  LoadMeter load_{&state_};
  ThreadMoves thread_moves_{this};
  ShardCheckpoint checkpoint_;
  UnitNumber checkpoint_number_ = 0;
  std::vector<ToShard> messages_;
  size_t handled_ = 0;                  // of messages_
  int64_t messages_cut_at_cpu_us_ = 0;  // thread CPU time; 0: no long backlog of messages
  uint16_t slow_turns_ = 0;             // a bit per recent turn with a backlog; 1: slow
  MonoUs release_room_at_{INT64_MIN};
  bool at_checkpoint_ = false;  // the next message is kCheckpoint: waits for all shards to reach it
  bool awaits_seed_ = false;    // messages wait until all shards have the cluster's seed
  bool checkpoint_waits_ = false;  // another shard cannot yet handle its earlier messages
  MoveSlices move_slices_;
  SharedEviction shared_eviction_{&state_.parts.shard->eviction(), &state_.parts.shard->keyspace(),
                                  &state_.copies(), &state_.available, state_.parts.shared_state};
  CapacityWatch capacity_;  // used by the first shard only
  MonoUs capacity_at_{INT64_MIN};
  MonoUs warm_at_{INT64_MIN};
  bool has_cold_news_ = false;
  bool may_publish_ = false;
  bool wants_drive_ = false;
};

}  // namespace torc::cluster
