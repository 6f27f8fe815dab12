#pragma once

// The cluster as commands show it, drawn from what the node's machine knows.

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/node.h"
#include "command/cluster/cluster_interface.h"

namespace torc::cluster {

// Forty hexadecimal digits, as Redis names its nodes; the first sixteen are the ID.
std::string NameOf(NodeId id);
// Nothing if it is no node's.
std::optional<NodeId> IdOf(std::string_view name);

ClusterMap BuildClusterMap(const Node& node);
// Of a cluster map that is right but for who leads these groups; a whole one takes a millisecond, which
// every write would wait for at every hand-over.
void RedrawGroups(const Node& node, std::span<const GroupId> groups, ClusterMap* cluster_map);

// What an operator should read in the log of how the second cluster map differs from the first: who
// came, went, or is out of reach. A sentence each.
std::vector<std::string> NewsOf(const ClusterMap& before, const ClusterMap& after);

}  // namespace torc::cluster
