#pragma once

// ShardDrivers: the ShardConsensus of all shards, as the node's thread sees them. That thread holds them
// all while it changes anything that their turns read: replicas, the log, the node's own state. It
// looks out for shards that are stalled, and tells their streams who the peers are.

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "node/replicas/shard_consensus.h"

namespace torc::cluster {

class ShardDrivers final : private MessageSink {
 public:
  // Must outlive it.
  explicit ShardDrivers(DriverContext* context) : context_(context) {}
  // Once the node exists. `identity` is the node's.
  Status Start(const GroupDriver::Parts& parts, const FrameIdentity& identity);

  // Holds all shards until Release, and gives the node what they have handed over.
  void HoldAll();
  // Makes the turns of shards that are stalled, holding only these. Returns whether one of them has
  // something for the node.
  bool StandIn(MonoUs now);
  // An idle node needs no wake-up for it: others come as often.
  MonoUs look_at(MonoUs now) const { return now < active_until_ ? look_at_ : MonoUs(INT64_MAX); }
  // Ends a turn of the node: posts the messages for the shards that are held, and sends their frames.
  void Release();

  // Calls `take` for the shards' messages that need no order with their proposals.
  void TakeNotes(const std::function<void(ToConsensus&, size_t shard)>& take);
  // Whether the bus has made or lost a connection since the last UpdatePeers.
  bool has_stale_peers() const { return context_->bus->link_changes() != link_changes_; }

  // --- While all are held
  void UpdatePeers();
  // Renews the leases on copies while clients read them, and returns them afterwards.
  void KeepCopyLeases(bool may_hold, MonoUs now);
  std::span<GroupDriver> groups() { return groups_; }
  GroupDriver& GroupsOf(GroupId group) { return groups_[context_->Tracker(group).shard()]; }
  std::span<const std::unique_ptr<ShardConsensus>> shards() const { return shards_; }
  bool HasLongUnit() const;
  const MovedPartitions& moved() const { return moved_; }
  // Of the node's bus and all streams.
  BusCounters Counters() const;
  void ReleaseSpareRoom();

 private:
  // --- MessageSink, for the node's own output
  bool Add(const RaftMessage& message) override;
  bool AddAppend(const RaftMessage& append, const ReplicatedLog& log, size_t count) override;
  // Null for the topology's group, whose messages go over the node's bus.
  ShardOutbox* OutboxOf(GroupId group);
  // See ShardPort::reassign.
  bool Reassign(PartitionId partition, size_t from, size_t to);

  DriverContext* context_;
  const LogCompactor* compactor_ = nullptr;
  MovedPartitions moved_;
  std::vector<GroupDriver> groups_;  // both by shard
  std::vector<std::unique_ptr<ShardConsensus>> shards_;
  std::vector<StreamPeer> peers_;
  uint64_t link_changes_ = 0;
  std::optional<MonoUs> renew_at_;  // nothing: no copy leases are asked for
  MonoUs look_at_{INT64_MIN};
  MonoUs active_until_{INT64_MIN};
  std::vector<ToConsensus> notes_;  // scratch space
};

}  // namespace torc::cluster
