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

// Five nodes with disks and one copy.
WholeCluster Struck(OnQuorumLoss choice, std::vector<Fault> faults) {
  WholeCluster cluster = PlanCacheCluster(1373);
  REQUIRE((cluster.options.copies == 1 && !cluster.options.is_diskless));
  cluster.options.on_quorum_loss = choice;
  cluster.faults = std::move(faults);
  return cluster;
}

TEST_CASE("a node that starts while it is cut off stays fenced") {
  CHECK(Play(Struck(OnQuorumLoss::kBestCopy,
                    {{SimTime(5'000'000), 25'000'000, Fault::Kind::kIsolate, 0, 0},
                     {SimTime(20'000'000), 20'000, Fault::Kind::kKill, 0, 0}})) > 0);
}

TEST_CASE("a node that wakes while it is cut off stays fenced") {
  CHECK(Play(Struck(OnQuorumLoss::kBestCopy,
                    {{SimTime(5'000'000), 15'000'000, Fault::Kind::kStall, 4, 0},
                     {SimTime(12'000'000), 18'000'000, Fault::Kind::kIsolate, 4, 0}})) > 0);
}

TEST_CASE("after a cold start a partition is healed in a generation that it has not had") {
  CHECK(Play(Struck(OnQuorumLoss::kEmpty,
                    {{SimTime(3'000'000), 500'000, Fault::Kind::kWipe, 4, 0},
                     {SimTime(20'000'000), 100'000, Fault::Kind::kKillAll, 0, 0},
                     {SimTime(20'050'000), 18'000'000, Fault::Kind::kIsolate, 4, 0}})) > 0);
}

TEST_CASE("after a cold start a copy that was left behind is not served") {
  // Node 4 has the old copies. Two of the other nodes are missing, with whatever new copies they have.
  for (const uint32_t missing : {0b0011U, 0b1100U}) {
    CHECK(Play(Struck(OnQuorumLoss::kEmpty,
                      {{SimTime(3'000'000), 20'050'000, Fault::Kind::kIsolate, 4, 0},
                       {SimTime(23'000'000), 100'000, Fault::Kind::kKillAll, 0, 0},
                       {SimTime(23'050'000), 10'000'000, Fault::Kind::kSplit, missing, 0}})) > 0);
  }
}

TEST_CASE("seeds in which healing once overlapped a leader, or left a group stuck") {
  for (const uint64_t seed : {64U, 221U, 1297U, 1531U, 1532U, 2449U, 2591U, 3981U}) {
    Play(PlanCacheCluster(seed));
  }
}

}  // namespace
}  // namespace torc::cluster::sim
