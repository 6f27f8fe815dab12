#pragma once

// Connects topology and placement: which nodes take part, whether the table in the topology log is
// up to date, and which members each group should have.

#include <optional>
#include <vector>

#include "cluster/placement/placement.h"
#include "cluster/raft/membership_plan.h"
#include "cluster/topology/node_roles.h"
#include "cluster/topology/topology_state.h"

namespace torc::cluster {

// The nodes to plan with: active ones of that role with their weight, other active and draining ones
// with weight 0. Joining and dead nodes are left out. Zones are numbered in the order of their names.
std::vector<PlacementNode> PlacementNodes(const TopologyState& topology,
                                          NodeRole role = NodeRole::kFull);
// The active nodes of that role.
std::vector<PlacementNode> NodesOfRole(const TopologyState& topology, NodeRole role);

// The placement policy that the topology's settings define.
PlacementPolicy PolicyOf(const TopologyState& topology);

// Returns the command that sets the placement for the current nodes, moving as little as possible;
// nullopt if the placement is up to date, or if no node may own anything. O(partitions x nodes).
std::optional<TopologyCommand> NextPlacement(const PlacementPolicy& policy,
                                             const TopologyState& topology);

// A table that was balanced by load (load_balancer.h) has uneven numbers of leads, which
// NextPlacement would even out. So a policy records a hash of that table and of the nodes that it is
// for, and NextPlacement leaves the table alone while the hash matches. Whatever else changes either,
// an earlier release included, thereby puts NextPlacement back in charge.
//
// Returns the commands that install such a table. The topology's own must be up to date.
std::vector<TopologyCommand> BalanceByLoad(const TopologyState& topology,
                                           const PlacementTable& table);
bool IsBalancedByLoad(const TopologyState& topology);
TopologyCommand EndBalanceByLoad();

// Servers of earlier releases cannot decode witnesses. So in a cluster with two copies each node
// records in the topology, with this command, that it can. Witnesses are placed once all have.
TopologyCommand ReadsWitnesses(NodeId id);
bool IsSaid(const TopologyState& topology, const TopologyCommand& policy);
// Returns commands that delete the metadata and ReadsWitnesses records of removed nodes.
std::vector<TopologyCommand> ForgetWordsOfGone(const TopologyState& topology);

// Returns a partition's owners and its witness, each with its incarnation from the topology, as
// input for NextStep.
std::vector<WantedOwner> WantedOwners(const PlacementTable& table, PartitionId partition,
                                      const TopologyState& topology);

// Returns the nodes of voters that will not come back: the topology lists them as dead, with a
// later incarnation, or not at all. Empty before bootstrap.
std::vector<NodeId> GoneVoters(const Membership& present, const TopologyState& topology);

}  // namespace torc::cluster
