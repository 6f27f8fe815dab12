#pragma once

// Keeps CLUSTER DRAIN SAFELY from leaving fewer nodes than copies. The command refuses such a drain,
// but two may be accepted at once by different nodes, and a node may be lost during one. So a policy
// marks the drain as guarded, and the leader of the topology group cancels it before it plans a
// placement with too few copies.

#include <optional>
#include <set>
#include <vector>

#include "cluster/topology/topology_state.h"

namespace torc::cluster {

// Marks a command that sets a node's status to draining as guarded. Earlier releases ignore that.
void MarkGuarded(TopologyCommand* drain);
// Returns the command that must precede `proposal` in the log, if that sets or lifts a guard.
std::optional<TopologyCommand> GuardChangeFor(const TopologyState& topology,
                                              const TopologyCommand& proposal);

// Returns commands that cancel guarded drains, and that remove the guards of those that are over.
std::vector<TopologyCommand> GuardDrains(const TopologyState& topology,
                                         const std::set<NodeId>& unreachable);

}  // namespace torc::cluster
