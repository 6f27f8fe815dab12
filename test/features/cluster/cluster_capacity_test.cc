#include "features/cluster/cluster_capacity.h"

#include <doctest/doctest.h>

namespace torc {
namespace {

// Partition i is led by node i of three, or as `copies` says by more of them; this is node 0.
ClusterMap Spread(int copies) {
  ClusterMap cluster_map;
  cluster_map.copies = copies;
  cluster_map.nodes.resize(3);
  cluster_map.nodes[0].myself = true;
  for (uint16_t i = 0; i < 300; ++i) {
    cluster_map.primaries.push_back(i % 3);
    std::vector<uint16_t>& replicas = cluster_map.replicas.emplace_back();
    for (int copy = 1; copy < copies; ++copy) {
      replicas.push_back(static_cast<uint16_t>((i + copy) % 3));
    }
  }
  return cluster_map;
}

TEST_CASE("three nodes hold three times a node's memory, divided by the copies") {
  CHECK(ClusterCapacity(Spread(1), 1000) == 3000);
  CHECK(ClusterCapacity(Spread(2), 1000) == 1500);
  CHECK(ClusterCapacity(Spread(3), 1000) == 1000);
  CHECK(ClusterCapacity(Spread(3), 0) == 0);
  CHECK(ClusterCapacity(ClusterMap(), 1000) == 0);
}

TEST_CASE("what is led here and about to move away does not count") {
  ClusterMap cluster_map = Spread(2);
  for (size_t i = 0; i < 300; ++i) {
    // Both copies should be elsewhere.
    if (cluster_map.primaries[i] == 0) cluster_map.replicas[i] = {1, 2};
  }
  CHECK(ClusterCapacity(cluster_map, 1000) == 3000);
}

}  // namespace
}  // namespace torc
