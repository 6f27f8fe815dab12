#pragma once

// Chooses the nodes that vote on the topology: 1, 3, 5 or 7 of them, spread over all zones, with as
// few changes as possible. The other nodes only follow (topology_follower.h).

#include <span>
#include <vector>

#include "cluster/topology/topology_state.h"

namespace torc::cluster {

// The fewest voters of which one may fail.
inline constexpr size_t kSafeVotersMin = 3;

// The nodes that are neither dead nor readers, ascending.
std::vector<NodeId> VotingNodes(const TopologyState& topology);

// 1 voter for up to 2 usable nodes, 3 for up to 4, 5 for up to 49, then 7.
size_t TopologyVoterCount(size_t usable_nodes);

// Chooses among nodes that are not dead, draining or readers. `present` voters stay while they are
// usable and do not overfill a zone; ties go to the lower id, so that all nodes agree.
std::vector<NodeId> ChooseTopologyVoters(const TopologyState& topology,
                                         std::span<const NodeId> present);

}  // namespace torc::cluster
