#pragma once

// ReplyWaits: what a shard's replies wait for at the Raft groups. Commands touch partitions while they run.
// At the end of a client's run its replies get a ticket, which is met when all writes that they may have
// seen are committed and, unless a lease holds, the groups have confirmed that this node still leads.

#include <cstddef>
#include <utility>
#include <vector>

#include "command/session/commit_waits.h"
#include "command/session/session.h"
#include "ds/partition_set.h"
#include "node/shard/group_tail.h"
#include "node/shard/touched_partitions.h"

namespace torc::cluster {

class ShardState;

class ReplyWaits {
 public:
  // A member of `state`.
  ReplyWaits(ShardState* state, size_t partition_count)
      : state_(*state), touched_(partition_count) {}

  // --- While commands run
  TouchedPartitions& touched() { return touched_; }
  const TouchedPartitions& touched() const { return touched_; }
  // How many copies the following writes wait for.
  void Want(WriteCopies copies) { wanted_ = copies; }
  WriteCopies wanted() const { return wanted_; }
  void NoteChanged(PartitionId partition) { last_changed_ = partition; }
  // After a read of these partitions, which held shards lead: touches those that its reply has to wait
  // for. As a rule they are few.
  void TouchAfterRead(const PartitionSet& partitions);
  // A blocked client of any held shard has been served from the last change.
  void HoldServed(Session& session);

  // --- At the end of a run
  // Drops the touches that need no waiting. Returns how many waits Hold will begin.
  size_t CountAwaited();
  void Hold(GroupWait wait);
  CommitWaits& tickets() { return tickets_; }

  // --- Later
  // Ends a wait of any shard's client: it is satisfied (Met), or can never be (Failed).
  void Met(GroupWait wait);
  void Failed(GroupWait wait);
  // Whether a ticket was met or failed since the last call.
  bool TakeRelease() { return std::exchange(has_release_, false); }

 private:
  ShardState& state_;
  TouchedPartitions touched_;
  std::vector<PartitionId> unproven_;  // touched without a lease; from CountAwaited to Hold
  WriteCopies wanted_ = WriteCopies::kMost;
  PartitionId last_changed_;
  CommitWaits tickets_;
  bool has_release_ = false;
};

}  // namespace torc::cluster
