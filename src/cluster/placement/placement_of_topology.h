#pragma once

// From the topology to a placement and back: which nodes take part, whether the table in the log is
// still the one to have, and who is wanted where.

#include <optional>
#include <vector>

#include "cluster/placement/placement.h"
#include "cluster/raft/membership_plan.h"
#include "cluster/topology/topology_state.h"

namespace torc::cluster {

// The nodes that may own something: active ones by their weight, draining ones with weight 0. Who
// is joining or dead is left out. Zones are numbered in the order of their names.
std::vector<PlacementNode> PlacementNodes(const TopologyState& topology);

// The policy that the topology stands for.
PlacementPolicy PolicyOf(const TopologyState& topology);

// The command that sets the placement for the nodes of today, moving as little as possible; nothing
// when the present one is it, or when no node may own anything. O(partitions x nodes).
std::optional<TopologyCommand> NextPlacement(const PlacementPolicy& policy,
                                             const TopologyState& topology);

// Servers of earlier releases cannot read what tells of witnesses. So a node of a cluster with two
// copies says in the topology that it can, by this command, and witnesses are placed once all do.
TopologyCommand ReadsWitnesses(NodeId id);
bool IsSaid(const TopologyState& topology, const TopologyCommand& policy);
// What was said by nodes that have gone is taken back.
std::vector<TopologyCommand> ForgetWordsOfGone(const TopologyState& topology);

// The owners of a partition with the lives the topology knows of them, as NextStep wants them, and
// its witness.
std::vector<WantedOwner> WantedOwners(const PlacementTable& table, PartitionId partition,
                                      const TopologyState& topology);

// Nodes of voters that will not come back as what they were: dead, known with a later incarnation,
// or not known any more. None before there is a topology.
std::vector<NodeId> GoneVoters(const Membership& present, const TopologyState& topology);

}  // namespace torc::cluster
