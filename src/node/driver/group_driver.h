#pragma once

// GroupDriver: translates between one shard and the replicas of its partitions. It gives the shard's
// proposals and reads to the replicas, and tells the shard what they answer: commits, entries to apply,
// and the beginning and end of a leadership. It also publishes the leases of these groups. Whoever holds
// the shard's DriverLock may call it; what is not routine (Output::IsRoutine) needs all of them.

#include <span>
#include <utility>
#include <vector>

#include "node/driver/clock_keeper.h"
#include "node/driver/copy_lease_driver.h"
#include "node/driver/driver_context.h"
#include "node/driver/log_compactor.h"
#include "node/driver/lost_and_found.h"
#include "node/driver/partition_mover.h"

namespace torc::cluster {

class alignas(64) GroupDriver {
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

  // Null unless there is a replica, and it is one of this shard.
  Replica* FindOwn(GroupId group) const {
    return group.value() < is_own_.size() && is_own_[group.value()] != 0 ? Find(group) : nullptr;
  }
  // `role`: the one that the group's replica is expected to have.
  void Prefetch(GroupId group, Role role) const;

  // Takes charge of the partitions whose trackers name its shard, and of no others.
  void FindPartitions();

  // --- From the shard
  // Whether the message is for a replica, and not for the node.
  static bool IsForGroup(const ToConsensus& message);
  // Returns the replica that has to be flushed, if any.
  Replica* Handle(ToConsensus& message, MonoUs now, Output* out);

  // --- From the replicas. What they answer in turn goes to `out`.
  // Handles all of an output but its writes, messages, outcomes and snapshots. `drivers`: those of all
  // shards, or the only one that the output concerns.
  static void Tell(std::span<GroupDriver> drivers, const Output& output, Output* out);
  void OnWrite(const Write& write);
  // Counts the memory of entries that went to the log.
  void NoteWritten(GroupId group, size_t bytes);
  size_t appended_bytes() const { return appended_bytes_; }
  void NoteAppended(size_t bytes) { appended_bytes_ += bytes; }
  size_t TakeAppendedBytes() { return std::exchange(appended_bytes_, 0); }
  void OnRead(const RequestOutcome& outcome, Output* out);

  // --- Between outputs
  // For leaders that have waited for the cluster's clock.
  void BeginLeaderships();
  // Tells the shard which units have reached all copies, for `write-copies all`.
  void LookAtCopies();
  void PublishLeases();
  CopyLeaseDriver& copy_leases() { return copy_leases_; }
  std::span<ProposalTracker* const> trackers() const { return trackers_; }
  // Puts the messages for the shard into its mailbox. Returns whether the shard needs a wake-up.
  bool PostMessages();
  void ReleaseSpareRoom();

 private:
  Replica* Find(GroupId group) const { return context_->node->groups().Find(group); }
  Replica* ReplicaOf(const ProposalTracker& tracker) const {
    return Find(GroupId(tracker.partition().value()));
  }
  void Propose(ToConsensus& message, Replica* replica, MonoUs now, Output* out);

  // The items of an Output, kind by kind in this order.
  void OnLost(const LostEntry& lost);
  // The group's entries from `first` on are overwritten.
  void GiveUp(GroupId group, LogIndex first);
  void OnCommitted(const CommitAdvance& advance);
  void OnStoreStep(const StoreStep& step);
  // Gives the shard the committed entries that it still lacks.
  void CatchUp(GroupId group);
  void OnHandOver(const HandOver& hand_over, Output* out);
  void OnYielded(GroupId group);
  void OnElected(GroupId group);
  // The group's commit index has advanced: the shard may begin to lead, and the log may shrink.
  void Settle(GroupId group, MonoUs now, Output* out);

  void BeginLeadership(const Replica& replica);
  void PublishLease(const ProposalTracker& tracker);

  DriverContext* context_;
  Parts parts_;
  size_t shard_;
  ShardPort* port_;
  std::vector<ToShard>* out_;               // the shard gets them at the end of the turn
  std::vector<ProposalTracker*> trackers_;  // of the shard's partitions
  std::vector<uint8_t> is_own_;             // by partition
  WriteTimer* timer_;
  size_t appended_bytes_ = 0;
  std::vector<GroupId> awaiting_all_;  // the shard waits for all their copies
  CopyLeaseDriver copy_leases_{context_, shard_};
};

}  // namespace torc::cluster
