#include "node/available/absent_nodes.h"

#include <doctest/doctest.h>

#include "node/founded_topology.h"

namespace torc::cluster {

TEST_CASE("deletions are kept for a dead node until it is back, or is given up and has dropped") {
  constexpr int64_t kGraceMs = 1000;
  TopologyState topology = FoundedTopology(4);
  const auto tell = [&](TopologyCommand::Kind kind, NodeStatus status) {
    const TopologyNode node = {.id = NodeId(4), .address = "host", .status = status};
    REQUIRE(topology.Apply({.kind = kind, .nodes = {node}}) == TopologyResult::kOk);
  };
  const auto look = [&](int64_t now_ms, uint64_t self = 1) {
    for (const auto& proposal :
         LookAtAbsences(topology, NodeId(self), UnixMs(now_ms), kGraceMs).proposals) {
      topology.Apply(proposal);
    }
    return LookAtAbsences(topology, NodeId(self), UnixMs(now_ms), kGraceMs);
  };
  CHECK_FALSE(look(0).keeps_deletions);
  tell(TopologyCommand::Kind::kSetStatus, NodeStatus::kDead);
  CHECK(look(500).keeps_deletions);
  tell(TopologyCommand::Kind::kRemove, NodeStatus::kDead);
  CHECK(look(500 + kGraceMs - 1).keeps_deletions);
  SUBCASE("back in time") {
    tell(TopologyCommand::Kind::kJoin, NodeStatus::kJoining);
  }
  SUBCASE("too late") {
    CHECK(look(500 + kGraceMs).given_up == std::set{NodeId(4)});
    CHECK_FALSE(look(2000).keeps_deletions);
    tell(TopologyCommand::Kind::kJoin, NodeStatus::kJoining);
    CHECK_FALSE(look(3000).own.has_value());
    const auto own = look(3000, 4).own;
    REQUIRE(own.has_value());
    CHECK(own->dead_since == UnixMs(500));
    topology.Apply(own->proposal);
  }
  const Absences end = look(4000, 4);
  CHECK_FALSE(end.keeps_deletions);
  CHECK(end.given_up.empty());
}

}  // namespace torc::cluster
