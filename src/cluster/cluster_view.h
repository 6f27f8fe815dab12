#pragma once

// ClusterView: what a node knows about its cluster, combined from gossip (which nodes are alive,
// who leads what), the topology (members and placement) and its own replicas.

#include <optional>
#include <vector>

#include "base/rng.h"
#include "cluster/gossip/gossip.h"
#include "cluster/node_types.h"
#include "cluster/placement/placement_of_topology.h"
#include "cluster/placement/placement_sites.h"
#include "cluster/raft/group_table.h"
#include "cluster/topology/topology_follower.h"
#include "cluster/wire/node_codec.h"

namespace torc::cluster {

class ClusterView {
 public:
  // The arguments must outlive this object.
  ClusterView(const Gossip* gossip, const TopologyFollower* follower, const GroupTable* groups)
      : gossip_(gossip), follower_(follower), groups_(groups) {}

  NodeId self() const { return groups_->node(); }
  const TopologyState& topology() const { return follower_->state(); }
  // Null until the topology has a placement.
  const PlacementTable* placement() const { return table_.has_value() ? &*table_ : nullptr; }
  const NodeRoles& roles() const { return roles_; }
  // The readers that follow the partition. One that the placement still names is left out.
  std::vector<NodeId> ReadersOf(PartitionId partition) const;
  // Call it when the topology has changed.
  void ReadTopology(const TopologyState& before);

  uint64_t LowestGenerationOf(GroupId group) const { return groups_->LowestGenerationOf(group); }

  // These three are documented in node.h.
  std::optional<NodeId> PrimaryOf(PartitionId partition) const;
  std::optional<NodeAddress> AddressOf(NodeId node) const;
  std::vector<NodeView> Nodes() const;
  bool IsAlive(NodeId node) const;
  // A random other node that is alive; 0 if there is none.
  NodeId AnyAlive(Rng* rng) const;

  // Whether the placement (for the topology group: the choice of voters) puts this node in the
  // group. Also true while that is unknown.
  bool IsWantedHere(GroupId group) const;
  // Whether that replica has been removed from its group for good.
  bool IsFormer(const GroupMember& named) const;

 private:
  const Gossip* gossip_;
  const TopologyFollower* follower_;
  const GroupTable* groups_;
  std::optional<PlacementTable> table_;  // the topology's, decoded
  NodeRoles roles_;
  ReaderPlacement readers_;
};

}  // namespace torc::cluster
