#pragma once

// ShardGroups: a shard's side of the cluster's Raft groups. It puts the parts of this folder together, and
// gives them their turns:
//
//   a command    CallRouter says where it runs, UnitProposer sends its changes to the replicas, and ClientRun
//                holds its reply until they are committed
//   a message    ShardInbox applies it to the copies, releases replies, or has ShardRoles change the lead
//   in between   ShardCalls serves other shards, and ShardUpkeep does the background work
//
// With several shards, each has the groups of its own partitions. A thread that has borrowed a
// shard (loop/THREADS.md) also works on that shard's groups: units are numbered and sent by their
// own shard, in order, and the client's shard is notified when they are committed.

#include <algorithm>
#include <vector>

#include "node/groups/client_run.h"
#include "node/groups/shard_cluster.h"
#include "node/groups/shard_inbox.h"

namespace torc::cluster {

class ShardGroups {
 public:
  using Parts = ShardGroupsParts;
  // All parts must outlive it.
  explicit ShardGroups(Parts parts);
  ~ShardGroups();
  ShardGroups(const ShardGroups&) = delete;
  ShardGroups& operator=(const ShardGroups&) = delete;

  // Sets the ShardGroups of all shards, by index, including this one. Call it before any shard's
  // first turn.
  void Join(const std::vector<ShardGroups*>& shards);

  // --- A turn of the loop
  // Handles the replicas' messages. Returns true if held replies may be released.
  // `has_cold_news`: reads of the disk tier have ended.
  bool BeginTurn(bool has_cold_news = false);
  // The causes for which all shards should wake their parked commands. Each is told once.
  WaitCauses TakeEndedWaits();
  // Makes the units and other messages so far available to the replicas.
  void HandOver() { state_.post.HandOver(); }
  // Hands them over, and makes a turn of the replicas: they write, send and commit.
  void Drive();
  bool wants_drive() const {
    return wants_drive_ || state_.post.has_handed_over() || state_.available.has_output();
  }
  // Whether messages, or work that they asked for, are ready to be handled.
  bool HasMessages() const {
    return inbox_.has_work() || calls_.has_work() || state_.available.has_work() ||
           upkeep_.may_save();
  }
  // When the next turn is due, by ShardGroupsParts::now.
  MonoUs due() const {
    return std::min({calls_.due(), thread_moves_.due(), state_.available.due(), upkeep_.due(),
                     state_.ended_waits.deadline(), reads_.due()});
  }

  // --- The parts
  ShardState& state() { return state_; }
  CommitWaits& waits() { return state_.replies.tickets(); }
  CallRouter& router() { return router_; }
  ClientRun& run() { return run_; }
  ShardCalls& calls() { return calls_; }
  ShardInbox& inbox() { return inbox_; }
  ShardUpkeep& upkeep() { return upkeep_; }
  ShardMetadata& metadata() { return metadata_; }
  ThreadMoves& thread_moves() { return thread_moves_; }
  LoadMeter& load() { return load_; }

 private:
  ShardState state_;
  ShardMetadata metadata_{&state_};
  CopyApplier applier_{&state_};
  LoadMeter load_{&state_};
  ClientRun run_{&state_, &metadata_, &load_};
  ShardCalls calls_{&state_, [this] { return run_.End(false); }, &applier_};
  LocalReads& reads_ = calls_.local_reads();
  CallRouter router_{&state_, &metadata_, &calls_, &applier_};
  ShardCluster cluster_{&state_, &metadata_, &calls_};
  UnitProposer proposer_{&state_, &reads_, &calls_.events()};
  SharedEviction eviction_{&state_.shard().eviction(), &state_.keyspace(), &state_.copies(),
                           &state_.available, &state_.shared()};
  MessageQueue messages_{&state_};
  ShardRoles roles_{&state_, &calls_, &router_, &eviction_};
  ThreadMoves thread_moves_{&state_, {&calls_, &router_, &roles_, &eviction_, &messages_}};
  ShardUpkeep upkeep_{&state_,
                      {&load_, &reads_, &metadata_, &applier_, &proposer_, &eviction_, &messages_}};
  ShardInbox inbox_{
      &state_,
      {&messages_, &applier_, &calls_, &roles_, &thread_moves_, &metadata_, &eviction_, &upkeep_}};
  bool wants_drive_ = false;
};

}  // namespace torc::cluster
