#pragma once

// GroupDriver: drives the Raft groups of one shard's partitions. It gives the shard's proposals and reads
// to their replicas, and tells the shard what the replicas answer: commits, entries to apply, and the
// beginning and end of a leadership. It also publishes the leases of these groups. What concerns the node
// as a whole (gossip, topology, clock, log, bus, operators) is Consensus', which has one of these for
// each shard and hands it the outputs of its groups.

#include <span>
#include <vector>

#include "node/driver/clock_keeper.h"
#include "node/driver/driver_context.h"
#include "node/driver/incoming_messages.h"
#include "node/driver/log_compactor.h"
#include "node/driver/lost_and_found.h"
#include "node/driver/partition_mover.h"

namespace torc::cluster {

class GroupDriver {
 public:
  // The node's; all outlive it.
  struct Parts {
    const ClockKeeper* clocks = nullptr;
    LogCompactor* compactor = nullptr;
    PartitionMover* mover = nullptr;
    LostAndFound* lost = nullptr;
  };
  // The node's replicas are recovered by now; the shard is told their members.
  GroupDriver(DriverContext* context, const Parts& parts, size_t shard);
  GroupDriver(GroupDriver&&) = default;

  // --- From the shard
  // The messages for this turn; valid until the next call.
  std::span<ToConsensus> TakeMessages() { return incoming_.Take(&port_->from_shard); }
  const IncomingMessages& incoming() const { return incoming_; }
  // Whether the message is for a replica, and not for the node.
  static bool IsForGroup(const ToConsensus& message);
  // Returns the replica that has to be flushed, if any.
  Replica* Handle(ToConsensus& message, MonoUs now);

  // --- From the replicas: the items of an Output, kind by kind in this order
  void OnLost(const LostEntry& lost);
  // The group's entries from `first` on are overwritten.
  void GiveUp(GroupId group, LogIndex first);
  void OnCommitted(const CommitAdvance& advance);
  void OnStoreStep(const StoreStep& step);
  // Gives the shard the committed entries that it still lacks.
  void CatchUp(GroupId group);
  void OnHandOver(const HandOver& hand_over);
  void OnYielded(GroupId group);
  void OnElected(GroupId group);
  // The group's commit index has advanced: the shard may begin to lead, and the log may shrink.
  void Settle(GroupId group, MonoUs now);
  void OnWrite(const Write& write);
  void OnRead(const RequestOutcome& outcome);

  // --- Between outputs
  // For leaders that have waited for the cluster's clock.
  void BeginLeaderships();
  // Tells the shard which units have reached all copies, for `write-copies all`.
  void LookAtCopies(MonoUs now);
  void PublishLeases();
  // Whether the messages for the shard are only a few applies, which nobody waits for.
  bool MayHoldMessages() const;
  bool has_messages() const { return !out_->empty(); }
  void PostMessages();
  void ReleaseSpareRoom();

 private:
  Replica* Find(GroupId group) const { return context_->node->groups().Find(group); }
  Replica* ReplicaOf(const ProposalTracker& tracker) const {
    return Find(GroupId(tracker.partition().value()));
  }
  void Propose(ToConsensus& message, Replica* replica, MonoUs now);
  void BeginLeadership(const Replica& replica);
  void PublishLease(const ProposalTracker& tracker);

  DriverContext* context_;
  Parts parts_;
  size_t shard_;
  ShardPort* port_;
  std::vector<ToShard>* out_;               // the shard gets them at the end of the turn
  std::vector<ProposalTracker*> trackers_;  // of the shard's partitions
  IncomingMessages incoming_;
  std::vector<GroupId> awaiting_all_;  // the shard waits for all their copies
};

}  // namespace torc::cluster
