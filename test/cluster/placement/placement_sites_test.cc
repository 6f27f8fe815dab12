#include "cluster/placement/placement_sites.h"

#include <doctest/doctest.h>

#include <map>
#include <set>
#include <string>

namespace torc::cluster {
namespace {

// One node for each letter, with ids from 1. Zone `a` leads, and after it `b`.
std::vector<PlacementNode> NodesOfSites(const std::string& zones) {
  std::vector<PlacementNode> nodes;
  for (const char zone : zones) {
    const uint8_t priority = zone == 'a' ? 2 : zone == 'b' ? 1 : 0;
    nodes.push_back(
        {NodeId(nodes.size() + 1), ZoneId(static_cast<uint32_t>(zone - 'a')), 1, priority});
  }
  return nodes;
}

TEST_CASE("the preferred zone leads all partitions, evenly, and planning again moves nothing") {
  for (const int copies : {1, 2, 3, 5}) {
    const PlacementPolicy policy{.partition_count = 256, .copies = copies};
    std::optional<PlacementTable> before;
    for (const std::string zones : {"ba", "baa", "baac", "baacbca", "baacbcadef", "baacbcade"}) {
      CAPTURE(copies);
      CAPTURE(zones);
      const auto table =
          PlanForLeadPriorities(policy, NodesOfSites(zones), before ? &*before : nullptr);
      REQUIRE(table.ok());
      const size_t zone_count = std::set(zones.begin(), zones.end()).size();
      std::map<NodeId, int> led;
      for (uint16_t i = 0; i < 256; ++i) {
        std::set<char> used;
        for (const NodeId id : table->owners(PartitionId(i))) used.insert(zones[id.value() - 1]);
        if (copies <= 3) REQUIRE(used.size() == std::min(zone_count, static_cast<size_t>(copies)));
        ++led[table->primary(PartitionId(i))];
      }
      for (const auto& [id, count] : led) {
        CHECK(zones[id.value() - 1] == 'a');
        CHECK(count * std::ranges::count(zones, 'a') <= 256 * 5 / 4);
      }
      CHECK((*PlanForLeadPriorities(policy, NodesOfSites(zones), &*table) == *table));
      before = *table;
    }
  }
}

TEST_CASE("each zone of readers follows every partition once") {
  ReaderPlacement readers;
  readers.Update({.partition_count = 64}, NodesOfSites("xxy"));
  std::map<uint64_t, int> followed;
  for (uint16_t i = 0; i < 64; ++i) {
    for (const NodeId id : readers.Of(PartitionId(i))) ++followed[id.value()];
  }
  CHECK(followed[1] + followed[2] == 64);
  CHECK(std::max(followed[1], followed[2]) <= 34);
  CHECK(followed[3] == 64);
}

}  // namespace
}  // namespace torc::cluster
