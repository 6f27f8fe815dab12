#pragma once

// ClusterView: what a node knows of its cluster, put together from gossip (who is there, who leads
// what), the topology (who belongs to it, who should own what) and its own replicas.

#include <optional>
#include <vector>

#include "base/rng.h"
#include "cluster/gossip/gossip.h"
#include "cluster/node_types.h"
#include "cluster/placement/placement_of_topology.h"
#include "cluster/raft/group_table.h"
#include "cluster/topology/topology_follower.h"
#include "cluster/wire/node_codec.h"

namespace torc::cluster {

class ClusterView {
 public:
  // All must outlive it.
  ClusterView(const Gossip* gossip, const TopologyFollower* follower, const GroupTable* groups)
      : gossip_(gossip), follower_(follower), groups_(groups) {}

  NodeId self() const { return groups_->node(); }
  const TopologyState& topology() const { return follower_->state(); }
  // Null before there is one.
  const PlacementTable* placement() const { return table_.has_value() ? &*table_ : nullptr; }
  // The topology has another one.
  void ReadPlacement();

  uint64_t LowestGenerationOf(GroupId group) const { return groups_->LowestGenerationOf(group); }

  // See Node.
  std::optional<NodeId> PrimaryOf(PartitionId partition) const;
  std::optional<NodeAddress> AddressOf(NodeId node) const;
  std::vector<NodeView> Nodes() const;
  bool IsAlive(NodeId node) const;
  // Another node that is there, at random; 0 if there is none.
  NodeId AnyAlive(Rng* rng) const;

  // The placement, or for the topology's group its rules, has this node in the group; or it is not
  // known.
  bool IsWantedHere(GroupId group) const;
  // Whether the group goes on without that replica for good.
  bool IsFormer(const GroupMember& named) const;

 private:
  const Gossip* gossip_;
  const TopologyFollower* follower_;
  const GroupTable* groups_;
  std::optional<PlacementTable> table_;  // the topology's, decoded
};

}  // namespace torc::cluster
