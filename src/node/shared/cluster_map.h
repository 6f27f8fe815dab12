#pragma once

// Builds the cluster map that commands show from the state of cluster::Node.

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
// The id in a node's name; nothing if `name` is not a node's name.
std::optional<NodeId> IdOf(std::string_view name);

ClusterMap BuildClusterMap(const Node& node);
// Updates the leaders of these groups in an otherwise current map. Building a whole map takes a
// millisecond, which every write would wait for at every leadership transfer.
void RedrawGroups(const Node& node, std::span<const GroupId> groups, ClusterMap* cluster_map);

// Log lines for the operator on how the maps differ: which nodes joined, left, or are out of reach.
std::vector<std::string> NewsOf(const ClusterMap& before, const ClusterMap& after);

}  // namespace torc::cluster
