// Many whole clusters under random faults. TORC_SIM_SEEDS=n plays n seeds instead of the usual
// number; the long run is the program sim_swarm.
#include "sim/swarm.h"

#include <doctest/doctest.h>

#include "base/sanitizers.h"
#include "sim/seed_count.h"

namespace torc::cluster::sim {
namespace {

#ifdef TORC_TSAN
constexpr uint64_t kSwarmSeeds = 15;
#else
constexpr uint64_t kSwarmSeeds = 200;
#endif

TEST_CASE("no rule is broken under random faults") {
  for (uint64_t seed = 1; seed <= SeedCount(kSwarmSeeds); ++seed) {
    const Swarm swarm = PlanSwarm(seed, {});
    const RunResult result = RunSwarm(swarm);
    INFO(Report(swarm, result));
    REQUIRE(result.violation.empty());
  }
}

TEST_CASE("nor where each group has two copies and a witness") {
  for (uint64_t seed = 1; seed <= SeedCount(kSwarmSeeds) / 2; ++seed) {
    const Swarm swarm = PlanWitnessSwarm(seed, {});
    const RunResult result = RunSwarm(swarm);
    INFO(Report(swarm, result));
    REQUIRE(result.violation.empty());
  }
}

TEST_CASE("nor where stale copies are dropped before their successors come") {
  uint64_t copies_dropped = 0;
  for (uint64_t seed = 1; seed <= SeedCount(kSwarmSeeds) / 5; ++seed) {
    Swarm swarm = seed % 2 == 0 ? PlanSwarm(seed, {}) : PlanWitnessSwarm(seed, {});
    swarm.options.drops_stale_copies = true;
    const RunResult result = RunSwarm(swarm);
    INFO(Report(swarm, result));
    REQUIRE(result.violation.empty());
    copies_dropped += result.copies_dropped;
  }
  CHECK(copies_dropped > 0);
}

TEST_CASE("the same seed gives the same trace, another seed another one") {
  const RunResult first = RunSwarm(PlanSwarm(7, {}));
  const RunResult again = RunSwarm(PlanSwarm(7, {}));
  CHECK(first.trace == again.trace);
  CHECK(first.events == again.events);
  CHECK(first.trace != RunSwarm(PlanSwarm(8, {})).trace);
}

TEST_CASE("clients of a swarm get work done") {
  uint64_t operations = 0;
  uint64_t ok = 0;
  for (uint64_t seed = 1; seed <= 10; ++seed) {
    const RunResult result = RunSwarm(PlanSwarm(seed, {}));
    operations += result.operations;
    ok += result.operations_ok;
  }
  CHECK(operations > 3'000);
  CHECK(ok * 10 > operations * 8);
}

}  // namespace
}  // namespace torc::cluster::sim
