#pragma once

// Placement over several data centres: leaders in preferred zones, nodes that are only witnesses, and
// readers.

#include <span>
#include <vector>

#include "cluster/placement/placement.h"

namespace torc::cluster {

// As PlanPlacement, but each partition's owners are in the order of their lead priority. Where there
// are more zones than copies, the zone with the highest priority has a copy of every partition.
StatusOr<PlacementTable> PlanForLeadPriorities(const PlacementPolicy& policy,
                                               std::vector<PlacementNode> nodes,
                                               const PlacementTable* previous);

// Divides the partitions evenly among these witnesses, of which there is at least one.
std::vector<NodeId> DealToWitnesses(std::span<const PlacementNode> witnesses, int partition_count);

// Which readers follow which partition: in each zone that has any, one. Every node computes this from
// the topology, so it is not stored.
class ReaderPlacement {
 public:
  // Costs nothing if the readers are the same as before.
  void Update(PlacementPolicy policy, const std::vector<PlacementNode>& readers);
  std::vector<NodeId> Of(PartitionId partition) const;

 private:
  std::vector<PlacementNode> readers_;
  std::vector<PlacementTable> zones_;
};

}  // namespace torc::cluster
