#include "node/shared/cluster_map.h"

#include <doctest/doctest.h>

namespace torc::cluster {
namespace {

ClusterNodeView NodeAt(const std::string& host) {
  return {.name = NameOf(NodeId(host.back())), .host = host, .port = 7001, .status = "active"};
}

ClusterMap MapOf(std::vector<ClusterNodeView> nodes) {
  ClusterMap cluster_map;
  cluster_map.founded = true;
  nodes[0].myself = true;
  cluster_map.nodes = std::move(nodes);
  return cluster_map;
}

TEST_CASE("the slots of a failed node have no primary, those of one that is leaving have") {
  ClusterMap cluster_map = MapOf({NodeAt("10.0.0.1"), NodeAt("10.0.0.2")});
  cluster_map.partition_count = 2;
  cluster_map.primaries = {0, 1};
  cluster_map.nodes[1].suspect = true;
  CHECK(cluster_map.SlotsWithoutPrimary() == 0);
  cluster_map.nodes[1].failed = true;
  CHECK(cluster_map.SlotsWithoutPrimary() == 8192);
  cluster_map.nodes[1].leaving = true;
  CHECK(cluster_map.SlotsWithoutPrimary() == 0);
  cluster_map.primaries[0] = ClusterMap::kNobody;
  CHECK(cluster_map.SlotsWithoutPrimary() == 8192);
}

TEST_CASE("a node's name leads back to its ID, and no other text does") {
  const NodeId id(0x1234567890abcdef);
  CHECK(IdOf(NameOf(id)) == id);
  CHECK_FALSE(IdOf("1234567890abcdef").has_value());
  CHECK_FALSE(IdOf("").has_value());
  CHECK_FALSE(IdOf(std::string(40, 'x')).has_value());
}

TEST_CASE("the log tells who came, went, or is out of reach") {
  const ClusterMap two = MapOf({NodeAt("10.0.0.1"), NodeAt("10.0.0.2")});
  const ClusterMap three = MapOf({NodeAt("10.0.0.1"), NodeAt("10.0.0.2"), NodeAt("10.0.0.3")});
  ClusterMap failed = three;
  failed.nodes[2].failed = true;
  CHECK(NewsOf(ClusterMap(), two) ==
        std::vector<std::string>{"this node belongs to a cluster of 2 nodes"});
  CHECK(NewsOf(two, two).empty());
  const auto tells = [](const ClusterMap& before, const ClusterMap& after) {
    const std::vector<std::string> news = NewsOf(before, after);
    REQUIRE(news.size() == 1);
    CHECK(news[0].find("node 10.0.0.3:7001 (") == 0);
    return news[0].substr(news[0].find(") ") + 2);
  };
  CHECK(tells(two, three) == "has joined");
  CHECK(tells(three, failed) == "is out of reach: others lead what it led");
  CHECK(tells(failed, three) == "is back");
  CHECK(tells(three, two) == "has left the cluster");
}

}  // namespace
}  // namespace torc::cluster
