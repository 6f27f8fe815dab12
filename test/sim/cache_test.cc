// Clusters that are caches, without disks or healing themselves, under faults that take quorums away.
// As many seeds as TORC_SIM_SEEDS says, else a few; the long run is `utils/sim cache`.
#include <doctest/doctest.h>

#include "sim/seed_count.h"
#include "sim/whole_cluster.h"

namespace torc::cluster::sim {
namespace {

// Returns how many breaks the partitions had.
uint64_t Play(const WholeCluster& cluster) {
  const RunResult result = RunWholeCluster(cluster);
  INFO(Report(cluster, result));
  REQUIRE(result.violation.empty());
  return result.breaks;
}

uint64_t PlayCaches(OnQuorumLoss choice) {
  const uint64_t count = SeedCount(2);
  uint64_t breaks = 0;
  for (uint64_t seed = 1, played = 0; played < count; ++seed) {
    const WholeCluster cluster = PlanCacheCluster(seed);
    if (cluster.options.on_quorum_loss != choice) continue;
    breaks += Play(cluster);
    ++played;
  }
  return breaks;
}

TEST_CASE("nodes without disks lose nothing until all of them restart") {
  CHECK(PlayCaches(OnQuorumLoss::kWait) > 0);
}

TEST_CASE("a cache that heals from the best copy keeps what the survivors had") {
  CHECK(PlayCaches(OnQuorumLoss::kBestCopy) > 0);
}

TEST_CASE("a cache that heals empty returns no stale value") {
  CHECK(PlayCaches(OnQuorumLoss::kEmpty) > 0);
}

TEST_CASE("the seeds that tell a wrong way of healing from the right one") {
  for (const uint64_t seed : {19U, 20U, 26U}) CHECK(Play(PlanCacheCluster(seed)) > 0);
}

}  // namespace
}  // namespace torc::cluster::sim
