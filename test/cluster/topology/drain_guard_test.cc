#include "cluster/topology/drain_guard.h"

#include <doctest/doctest.h>

namespace torc::cluster {
namespace {

TEST_CASE("a drain that would leave fewer nodes than copies is cancelled if it is guarded") {
  TopologyCommand found{.kind = TopologyCommand::Kind::kFound, .cluster_id = 1, .copies = 3};
  for (uint64_t id = 1; id <= 4; ++id)
    found.nodes.push_back({.id = NodeId(id), .status = NodeStatus::kActive});
  TopologyState topology;
  topology.Apply(found);
  const auto set = [](uint64_t id, NodeStatus status) {
    return TopologyCommand{.kind = TopologyCommand::Kind::kSetStatus,
                           .nodes = {{.id = NodeId(id), .status = status}}};
  };
  const auto guard = [&] {
    for (const TopologyCommand& command : GuardDrains(topology, {})) topology.Apply(command);
    return topology.Find(NodeId(4))->status;
  };
  const auto propose = [&](const TopologyCommand& command) {
    const TopologyCommand sent = DecodeTopologyCommand(EncodeTopologyCommand(command)).value();
    if (const auto change = GuardChangeFor(topology, sent)) topology.Apply(*change);
    topology.Apply(sent);
  };
  const TopologyCommand plain = set(4, NodeStatus::kDraining);
  TopologyCommand guarded = plain;
  MarkGuarded(&guarded);
  CHECK(!GuardChangeFor(topology, plain).has_value());
  propose(guarded);
  CHECK(guard() == NodeStatus::kDraining);
  topology.Apply(set(1, NodeStatus::kDead));
  CHECK(GuardDrains(topology, {NodeId(4)}).empty());
  CHECK(guard() == NodeStatus::kActive);

  propose(guarded);
  propose(plain);
  CHECK(guard() == NodeStatus::kDraining);
  propose(guarded);
  CHECK(guard() == NodeStatus::kActive);
  guard();
  CHECK(topology.policies().empty());
}

}  // namespace
}  // namespace torc::cluster
