#pragma once

// Places the witnesses (membership.h) of partitions with two copies: on a node that has no copy, in
// a third zone if there is one, and in proportion to node weight. Witnesses are planned after the
// copies, so that they never move one; a witness has no data, so moving it is cheap.

#include <span>
#include <vector>

#include "cluster/placement/placement.h"

namespace torc::cluster {

// Only partitions with this many copies need a witness for their quorum.
inline constexpr int kCopiesBesideWitness = 2;

// Returns the witness of each partition; empty if there are too few nodes of weight > 0. The
// witnesses of `previous` (may be null) stay where they can. O(partitions x nodes).
std::vector<NodeId> PlanWitnesses(std::span<const PlacementNode> nodes, const PlacementTable& table,
                                  const PlacementTable* previous);

}  // namespace torc::cluster
