// How clusters come about from their config files, and how long that takes in simulated time.
#include <doctest/doctest.h>

#include <algorithm>

#include "sim/driver/cluster_truth.h"
#include "sim/driver/quiet.h"
#include "sim/driver/simulation.h"

namespace torc::cluster::sim {
namespace {

// Milliseconds from now until every partition has a leader and every node knows which; -1 after ten seconds.
int64_t UntilServing(DriverWorld* world) {
  constexpr int64_t kLookUs = 5'000;
  for (int64_t waited_us = 0; waited_us < 10'000'000; waited_us += kLookUs) {
    if (AreLeadersKnown(*world)) return waited_us / 1000;
    world->RunFor(kLookUs);
  }
  return -1;
}

TEST_CASE_FIXTURE(Quiet, "one node alone is a cluster and serves at once") {
  Simulation it(1, Shape{.machines = 1, .partitions = 1024});
  it.cluster.Start(0);
  const int64_t took_ms = UntilServing(&it.world);
  MESSAGE("one node serves after " << took_ms << " ms");
  CHECK(took_ms >= 0);
  CHECK(took_ms <= 50);
  CHECK(it.world.violation() == "");
}

TEST_CASE_FIXTURE(Quiet,
                  "nodes that start within a second serve soon after the last, whoever that is") {
  for (const size_t machines : {2, 3, 5, 8}) {
    int64_t worst_ms = 0;
    for (uint64_t seed = 1; seed <= 5; ++seed) {
      CAPTURE(seed);
      // The number of partitions changes nothing but how long it takes to simulate.
      Simulation it(seed, Shape{.machines = machines, .partitions = seed == 1 ? 1024 : 64});
      int64_t last_us = 0;
      for (size_t i = 0; i < machines; ++i) {
        const int64_t in_us = it.world.rng.Between(1'000, 1'000'000);
        it.world.After(in_us, [&it, i] { it.cluster.Start(i); });
        last_us = std::max(last_us, in_us);
      }
      it.world.RunFor(last_us);
      const int64_t took_ms = UntilServing(&it.world);
      REQUIRE(took_ms >= 0);
      worst_ms = std::max(worst_ms, took_ms);
      it.AwaitSettled();
      CHECK(it.world.violation() == "");
    }
    MESSAGE(machines << " nodes serve within " << worst_ms << " ms of the last start");
    CHECK(worst_ms <= 1'500);
  }
}

TEST_CASE_FIXTURE(Quiet, "a first founder that has lost its disk joins, it does not found again") {
  Simulation it(3, Shape{});
  it.Found();
  const uint64_t id = NodeAt(it.world, 1)->topology().cluster_id();
  it.cluster.Lose(DriverCluster::Loss::kDisk, 0, 200'000);
  it.world.RunFor(200'000);
  it.AwaitSettled();
  CHECK(NodeAt(it.world, 0)->topology().cluster_id() == id);
  CHECK(it.world.violation() == "");
}

// Whoever is killed while the cluster comes about finds on its disk how far it had come.
TEST_CASE_FIXTURE(
    Quiet, "a founder that is killed in the middle of the bootstrap founds what is its own later") {
  for (int64_t after_us = 100; after_us < 20'000; after_us += 700) {
    CAPTURE(after_us);
    Simulation it(4, Shape{});
    for (size_t i = 0; i < it.cluster.size(); ++i) it.cluster.Start(i);
    it.world.RunFor(after_us);
    it.cluster.Kill(static_cast<size_t>(after_us / 100 % 3), 1'500'000);
    it.world.RunFor(1'500'000);
    CHECK(UntilServing(&it.world) >= 0);
    it.AwaitSettled();
    CHECK(it.world.violation() == "");
  }
}

TEST_CASE_FIXTURE(Quiet, "an idle cluster of 1024 partitions says little but gossip") {
  Simulation it(5, Shape{.partitions = 1024});
  it.Found();
  it.world.on_turn = [](size_t /*machine*/) {
  };  // to watch so many replicas would take most of the time
  it.world.RunFor(20'000'000);
  const uint64_t before = it.world.frame_count;
  it.world.RunFor(60'000'000);
  const uint64_t said = it.world.frame_count - before;
  MESSAGE(said << " frames other than gossip in a minute");
  CHECK(said < 60);
}

}  // namespace
}  // namespace torc::cluster::sim
