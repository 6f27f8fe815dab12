#include "node/driver/cluster_gate.h"

#include <doctest/doctest.h>

#include "cluster/gossip/gossip_codec.h"
#include "cluster/topology/topology_codec.h"
#include "node/founded_topology.h"

namespace torc::cluster {
namespace {

constexpr std::optional<uint64_t> kTellsNoId = std::nullopt;

std::string TopologyOfCluster(uint64_t cluster_id) {
  TopologyState topology;
  topology.Apply({.kind = TopologyCommand::Kind::kFound,
                  .cluster_id = cluster_id,
                  .partition_count = 4,
                  .copies = 1,
                  .nodes = {{.id = NodeId(1)}}});
  std::string answer;
  EncodeTopologyAnswer(topology, &answer);
  return answer;
}

struct GateBench {
  bool Gossips(uint64_t from, std::optional<uint64_t> told, GossipKind kind = GossipKind::kNews) {
    std::string payload;
    EncodeGossip({.kind = kind}, &payload);
    told_ids[NodeId(from)] = told;
    return gate.Admits(NodeId(from), told, {}, FrameKind::kGossip, payload, own);
  }
  bool Answers(uint64_t from, std::optional<uint64_t> told, uint64_t cluster_id) {
    return gate.Admits(NodeId(from), told, {}, FrameKind::kReplication,
                       TopologyOfCluster(cluster_id), own);
  }
  ClusterGate::Output Look() {
    return gate.Look(own, [this](NodeId peer) { return told_ids[peer]; });
  }
  void BecomeMember() {
    topology = FoundedTopology(3);
    own.cluster_id = topology.cluster_id();
  }
  void AddSeeds(uint16_t count) {
    for (uint16_t port = 1; port <= count; ++port) gate.AddSeed({.host = "a", .bus_port = port});
  }

  ClusterGate gate;
  TopologyState topology;
  ClusterGate::Own own{.topology = &topology, .now = MonoUs(0)};
  std::map<NodeId, std::optional<uint64_t>> told_ids;
};

TEST_CASE("a node without a cluster hears only its like, and the rest once it has their cluster") {
  GateBench bench;
  CHECK(bench.Gossips(1, 0));
  CHECK_FALSE(bench.Gossips(2, 7));
  CHECK_FALSE(bench.Gossips(8, 8));
  CHECK_FALSE(bench.Gossips(9, kTellsNoId));
  CHECK(bench.Look().admitted.empty());
  bench.BecomeMember();
  const auto admitted = bench.Look().admitted;
  REQUIRE(admitted.size() == 1);
  CHECK(admitted[0].from == NodeId(2));
  CHECK_FALSE(bench.Gossips(1, 0));
  bench.own.now = MonoUs(ClusterGate::kHoldUs);
  CHECK(bench.Look().admitted.empty());
  CHECK_FALSE(bench.gate.busy(bench.own));
}

TEST_CASE("a node asks its seeds for their cluster, or without any those who want to meet it") {
  GateBench bench;
  bench.Gossips(1, 8, GossipKind::kDigest);
  bench.Gossips(2, 7, GossipKind::kJoin);
  auto sends = bench.Look().sends;
  REQUIRE(sends.size() == 1);
  CHECK(sends[0].to == NodeId(2));
  bench.AddSeeds(1);
  sends = bench.Look().sends;
  REQUIRE(sends.size() == 1);
  CHECK(sends[0].address.bus_port == 1);
}

TEST_CASE("of seeds in several clusters the most count, and a tie is reported") {
  GateBench bench;
  bench.AddSeeds(5);
  CHECK_FALSE(bench.Answers(1, 8, 8));
  CHECK_FALSE(bench.Answers(2, 7, 7));
  bench.own.now = MonoUs(ClusterGate::kPollUs);
  CHECK_FALSE(bench.Answers(1, 8, 8));
  CHECK(bench.Look().complaints.size() == 1);
  CHECK(bench.Answers(3, kTellsNoId, 7));
  CHECK_FALSE(bench.Answers(1, 8, 8));
}

TEST_CASE("a peer whose hello has no id is recognized by our topology or by its own") {
  GateBench bench;
  bench.BecomeMember();
  CHECK(bench.Gossips(2, kTellsNoId));
  CHECK_FALSE(bench.Gossips(4, kTellsNoId));
  CHECK_FALSE(bench.Gossips(5, kTellsNoId));
  CHECK(bench.Look().sends.size() == 2);
  CHECK(bench.Answers(4, kTellsNoId, 7));
  CHECK_FALSE(bench.Answers(5, kTellsNoId, 8));
  const ClusterGate::Output output = bench.Look();
  REQUIRE(output.admitted.size() == 1);
  CHECK(output.admitted[0].from == NodeId(4));
  CHECK(output.complaints.size() == 1);
  CHECK(bench.Gossips(4, kTellsNoId));
  CHECK_FALSE(bench.Gossips(5, kTellsNoId));
}

TEST_CASE("such a peer that has no topology is sent ours") {
  GateBench bench;
  bench.BecomeMember();
  bench.Gossips(4, kTellsNoId);
  bench.Look();
  bench.own.now = MonoUs(ClusterGate::kAskUs);
  bench.Gossips(4, kTellsNoId);
  CHECK(DecodeTopologyAnswer(bench.Look().sends.at(0).payload).has_value());
}

TEST_CASE("frames that wait take bounded memory") {
  GateBench bench;
  const std::string payload(ClusterGate::kHeldBytesMax / 4, 'x');
  for (int i = 0; i < 10; ++i) {
    bench.gate.Admits(NodeId(2), 7, {}, FrameKind::kTransfer, payload, bench.own);
  }
  bench.told_ids[NodeId(2)] = 7;
  bench.BecomeMember();
  CHECK(bench.Look().admitted.size() == 3);
}

}  // namespace
}  // namespace torc::cluster
