#include "cluster/topology/version_record.h"

#include <doctest/doctest.h>

#include "cluster/topology/node_metadata.h"

namespace torc::cluster {
namespace {

class VersionedTopology {
 public:
  VersionedTopology() {
    TopologyCommand found{.kind = TopologyCommand::Kind::kFound, .cluster_id = 1, .copies = 1};
    for (const uint64_t id : {1U, 2U, 3U}) found.nodes.push_back({.id = NodeId(id)});
    REQUIRE(state.Apply(found) == TopologyResult::kOk);
  }
  void Offer(uint64_t id, ClusterVersion version) {
    state.Apply(ShowNodeMetadata(NodeId(id), {.version = version}));
  }
  void OfferAll(ClusterVersion version) {
    for (const uint64_t id : {1U, 2U, 3U}) Offer(id, version);
  }
  bool Raises() {
    const std::optional<TopologyCommand> raise = RaiseVersion(state);
    return raise.has_value() && state.Apply(*raise) == TopologyResult::kOk;
  }

  TopologyState state;
};

TEST_CASE("the version is recorded once every member has offered it") {
  VersionedTopology topology;
  topology.Offer(1, ClusterVersion::k5);
  topology.Offer(2, ClusterVersion::k5);
  CHECK_FALSE(topology.Raises());
  topology.Offer(3, ClusterVersion::k4);
  CHECK(VersionOf(topology.state) == ClusterVersion::k4);
  CHECK_FALSE(topology.Raises());
  topology.Offer(3, ClusterVersion::k5);
  CHECK(topology.Raises());
  CHECK(RecordedVersion(topology.state) == ClusterVersion::k5);
  CHECK_FALSE(topology.Raises());
}

TEST_CASE("neither a lower offer nor a late proposal lowers the version") {
  VersionedTopology topology;
  topology.OfferAll(ClusterVersion::k5);
  REQUIRE(topology.Raises());
  topology.state.Apply(
      {.kind = TopologyCommand::Kind::kSetPolicy, .name = "version/4", .bytes = "1"});
  topology.OfferAll(ClusterVersion::k4);
  CHECK(VersionOf(topology.state) == ClusterVersion::k5);
}

TEST_CASE("a dead node does not hold the version back") {
  VersionedTopology topology;
  topology.OfferAll(ClusterVersion::k5);
  topology.Offer(3, ClusterVersion::k4);
  CHECK_FALSE(topology.Raises());
  topology.state.Apply({.kind = TopologyCommand::Kind::kSetStatus,
                        .nodes = {{.id = NodeId(3), .status = NodeStatus::kDead}}});
  CHECK(topology.Raises());
  CHECK(VersionOf(topology.state) == ClusterVersion::k5);
}

TEST_CASE("stored metadata without a version, or with a former one, has the oldest") {
  std::string bytes = ShowNodeMetadata(NodeId(1), {.rests = true}).bytes;
  const NodeMetadata expected{.rests = true, .version = ClusterVersion::kOldest};
  bytes.back() = 2;
  CHECK(DecodeNodeMetadata(bytes) == expected);
  bytes.pop_back();
  CHECK(DecodeNodeMetadata(bytes) == expected);
}

}  // namespace
}  // namespace torc::cluster
