#pragma once

// Where the witnesses of partitions with two copies are (membership.h): on a node that has no copy,
// in a third zone while there is one, and as many on each node as its weight says. They are planned
// after the copies, which they must not move; a witness has no data, so it moves cheaply.

#include <span>
#include <vector>

#include "cluster/placement/placement.h"

namespace torc::cluster {

// With fewer or more copies a majority needs none.
inline constexpr int kCopiesBesideWitness = 2;

// By partition; empty if there are too few nodes of weight > 0. Those of `previous` (null: none)
// stay where they can. O(partitions x nodes).
std::vector<NodeId> PlanWitnesses(std::span<const PlacementNode> nodes, const PlacementTable& table,
                                  const PlacementTable* previous);

}  // namespace torc::cluster
