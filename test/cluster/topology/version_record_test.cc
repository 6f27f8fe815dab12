#include "cluster/topology/version_record.h"

#include <doctest/doctest.h>

#include "cluster/topology/former_versions.h"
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
  topology.Offer(1, ClusterVersion::k4);
  topology.Offer(2, ClusterVersion::k4);
  CHECK_FALSE(topology.Raises());
  topology.Offer(3, ClusterVersion::k2);
  CHECK(VersionOf(topology.state) == ClusterVersion::k2);
  CHECK(topology.Raises());
  CHECK(RecordedVersion(topology.state) == ClusterVersion::k2);
  CHECK_FALSE(topology.Raises());
  topology.Offer(3, ClusterVersion::k4);
  CHECK(topology.Raises());
  CHECK(RecordedVersion(topology.state) == ClusterVersion::k4);
}

TEST_CASE("neither a lower offer nor a late proposal lowers the version") {
  VersionedTopology topology;
  topology.OfferAll(ClusterVersion::k2);
  const std::optional<TopologyCommand> late = RaiseVersion(topology.state);
  REQUIRE(late.has_value());
  topology.OfferAll(ClusterVersion::k4);
  REQUIRE(topology.Raises());
  topology.state.Apply(late.value_or(TopologyCommand()));
  topology.OfferAll(ClusterVersion::k1);
  CHECK(VersionOf(topology.state) == ClusterVersion::k4);
}

TEST_CASE("a dead node does not hold the version back") {
  VersionedTopology topology;
  topology.OfferAll(ClusterVersion::k4);
  topology.Offer(3, ClusterVersion::k1);
  CHECK_FALSE(topology.Raises());
  topology.state.Apply({.kind = TopologyCommand::Kind::kSetStatus,
                        .nodes = {{.id = NodeId(3), .status = NodeStatus::kDead}}});
  CHECK(topology.Raises());
  CHECK(VersionOf(topology.state) == ClusterVersion::k4);
}

TEST_CASE("a version that hellos cannot tell is used but not recorded") {
  VersionedTopology topology;
  topology.OfferAll(ClusterVersion::k3);
  CHECK(topology.Raises());
  CHECK(VersionOf(topology.state) == ClusterVersion::k3);
  CHECK(RecordedVersion(topology.state) == ClusterVersion::k2);
}

TEST_CASE("metadata without a number has the version of its feature bits") {
  for (const ClusterVersion version :
       {ClusterVersion::k1, ClusterVersion::k2, ClusterVersion::k3}) {
    std::string bytes = ShowNodeMetadata(NodeId(1), {.rests = true, .version = version}).bytes;
    bytes.pop_back();
    CHECK(DecodeNodeMetadata(bytes) == NodeMetadata{.rests = true, .version = version});
  }
  CHECK(FrameVersionOf(ClusterVersion::k4) > FrameVersionOf(ClusterVersion::k3));
}

}  // namespace
}  // namespace torc::cluster
