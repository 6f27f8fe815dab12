#pragma once

#include <doctest/doctest.h>

#include "cluster/topology/topology_state.h"

namespace torc::cluster {

// Of the active nodes 1 to `count`.
inline TopologyState FoundedTopology(uint64_t count) {
  TopologyCommand found = {
      .kind = TopologyCommand::Kind::kFound, .cluster_id = 7, .partition_count = 4, .copies = 3};
  for (uint64_t id = 1; id <= count; ++id) {
    found.nodes.push_back({.id = NodeId(id), .address = "host", .status = NodeStatus::kActive});
  }
  TopologyState topology;
  REQUIRE(topology.Apply(found) == TopologyResult::kOk);
  return topology;
}

}  // namespace torc::cluster
