#include "features/cluster/cluster_capacity.h"

#include <algorithm>

namespace torc {
namespace {

// Whether the node should have a copy of the partition. It may lead one that is about to move away:
// then all copies are others'.
bool BelongsHere(const ClusterMap& cluster_map, size_t partition) {
  const auto is_here = [&](uint16_t node) {
    return node != ClusterMap::kNobody && cluster_map.nodes[node].myself;
  };
  const std::vector<uint16_t>& replicas = cluster_map.replicas[partition];
  const bool leads = is_here(cluster_map.primaries[partition]);
  const auto is_owner = [&](uint16_t node) { return cluster_map.nodes[node].role != "reader"; };
  return leads ? std::ranges::count_if(replicas, is_owner) < cluster_map.copies
               : std::any_of(replicas.begin(), replicas.end(), is_here);
}

}  // namespace

uint64_t ClusterCapacity(const ClusterMap& cluster_map, size_t node_bytes_max) {
  uint64_t here = 0;
  const size_t count = cluster_map.primaries.size();
  for (size_t i = 0; i < count; ++i) here += BelongsHere(cluster_map, i) ? 1 : 0;
  if (here == 0) return 0;
  return static_cast<uint64_t>(static_cast<double>(node_bytes_max) * static_cast<double>(count) /
                               static_cast<double>(here));
}

}  // namespace torc
