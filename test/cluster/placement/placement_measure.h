#pragma once

// Measures of a placement's quality. Tests and the plots of utils/bench/placement use the same numbers.

#include <span>
#include <vector>

#include "cluster/placement/placement.h"

namespace torc::cluster {

struct NodeLoad {
  NodeId id;
  double copies_share = 0;  // this and the next: fair shares (placement_shares.h)
  double primaries_share = 0;
  int copies = 0;  // this and the next: what the table assigns
  int primaries = 0;
};

// One entry per node of weight > 0, by id.
std::vector<NodeLoad> MeasureLoads(const PlacementPolicy& policy,
                                   std::span<const PlacementNode> nodes,
                                   const PlacementTable& table);

// Copies that `after` puts on nodes that did not hold them before: what has to be transferred.
int CopiesMoved(const PlacementTable& before, const PlacementTable& after);
// The fewest copies that must move to get from the old fair shares to the new ones: the sum of what
// nodes gain.
double CopiesMovedMin(const PlacementPolicy& policy, std::span<const PlacementNode> before,
                      std::span<const PlacementNode> after);

// Partitions with more copies in some zone than the nodes and zones make necessary; 0 in a good
// table.
int ZoneClashes(const PlacementPolicy& policy, std::span<const PlacementNode> nodes,
                const PlacementTable& table);

// The fraction of pairs of nodes (weight > 0) whose joint failure costs some partition its quorum.
double QuorumLosingPairs(std::span<const PlacementNode> nodes, const PlacementTable& table);

enum class SlotsReplicas : uint8_t { kOmit, kList };
struct SlotsSize {
  int runs = 0;
  // The size of the whole CLUSTER SLOTS reply in RESP2, as Redis 7 writes it without host names.
  int size_bytes = 0;
};
// Assumes addresses like 10.128.12.34:6379. Adjacent partitions form one run if the same nodes are
// listed for them.
SlotsSize MeasureClusterSlots(const PlacementTable& table, SlotsReplicas replicas);

}  // namespace torc::cluster
