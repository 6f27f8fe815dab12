// How fast a partition has a leader again, and that it does not change one without need. Simulated
// time, default timing.
#include <doctest/doctest.h>

#include <vector>

#include "base/sanitizers.h"
#include "sim/driver/clients/client_call.h"
#include "sim/driver/cluster_truth.h"
#include "sim/driver/failover_measure.h"
#include "sim/driver/quiet.h"
#include "sim/driver/simulation.h"
#include "sim/seed_count.h"

namespace torc::cluster::sim {
namespace {

// Percentiles are for the quick build; under a sanitizer a few runs show that nothing is wrong.
#if defined(TORC_ASAN) || defined(TORC_TSAN)
constexpr uint64_t kClusters = 8;
constexpr size_t kManyNodes = 16;
constexpr uint64_t kMinutes = 5;
#else
constexpr uint64_t kClusters = 100;
constexpr size_t kManyNodes = 100;
constexpr uint64_t kMinutes = 60;
#endif

// Every partition that was struck in some cluster counts; the table of percentiles is in MEASURED.md.
int64_t P99(const Failovers& failovers, size_t at_least) {
  REQUIRE(failovers.times_us.size() >= at_least);
  MESSAGE(failovers.times_us.size() << " failovers: p50 " << failovers.Percentile(50) / 1000
                                    << " ms, p99 " << failovers.Percentile(99) / 1000
                                    << " ms, worst " << failovers.times_us.back() / 1000 << " ms");
  return failovers.Percentile(99);
}

TEST_CASE_FIXTURE(Quiet,
                  "after a crash with connection reset there is a leader within half a second") {
  const uint64_t clusters = SeedCount(kClusters);
  CHECK(P99(StrikeOne(Ailing::kKilled, Groups::kBusy, clusters), clusters) <= 500'000);
  CHECK(P99(StrikeOne(Ailing::kKilled, Groups::kIdle, clusters), clusters) <= 500'000);
}

TEST_CASE_FIXTURE(Quiet, "after a silent hang there is a leader within two seconds") {
  const uint64_t clusters = SeedCount(kClusters);
  CHECK(P99(StrikeOne(Ailing::kSilent, Groups::kBusy, clusters), clusters) <= 2'000'000);
  CHECK(P99(StrikeOne(Ailing::kSilent, Groups::kIdle, clusters), clusters) <= 2'000'000);
}

TEST_CASE_FIXTURE(
    Quiet, "when half of many nodes go at once those with a quorum have leaders within 3 s") {
  CHECK(P99(StrikeHalf(Ailing::kKilled, kManyNodes, 1), 10) <= 3'000'000);
  CHECK(P99(StrikeHalf(Ailing::kSilent, kManyNodes, 1), 10) <= 3'000'000);
}

TEST_CASE_FIXTURE(Quiet,
                  "with a tenth of all frames lost and others suspended no leader is replaced") {
  const auto minutes = static_cast<int>(SeedCount(kMinutes));
  const FalseFailovers result = PauseForMinutes(static_cast<uint32_t>(minutes));
  CHECK(result.violation == "");
  CHECK(result.watched > minutes * 3);
  CHECK(result.replaced == 0);
}

TEST_CASE_FIXTURE(Quiet,
                  "with write-copies 1 an acknowledged write that is lost goes to lost-and-found") {
  Simulation it(1, [](DriverWorld* world) {
    Shape{}(world);
    world->options.write_copies = WriteCopies::kOne;
  });
  it.Found();
  it.AwaitSettled();
  const size_t leader = LeaderOf(it.world, GroupId(it.clients.PartitionOfKey(0).value())).value();
  it.clients.WriteAt(leader, 0);
  it.world.RunFor(100'000);
  it.cluster.Isolate(leader, 3'000'000);
  it.clients.WriteAt(leader, 0);
  it.world.RunFor(3'000'000);
  it.AwaitSettled();
  const size_t read = it.clients.Read(0);
  it.world.RunFor(1'000'000);
  const History& history = it.clients.history();
  CHECK(history[1].ending == Ending::kOk);
  CHECK(history[read].accesses[0].value == 1);
  CHECK(it.world.machines[leader]
            .disk->Content("./clusterdir/lost-and-found")
            .ends_with("$3\r\nSET\r\n$4\r\n{0}0\r\n$1\r\n2\r\n"));
  CHECK(it.world.violation() == "");
}

TEST_CASE_FIXTURE(Quiet, "a node that is drained for a restart gets no lead back") {
  Simulation it(5, Shape{.machines = 7, .partitions = 16});
  it.Found();
  for (size_t machine = 0; machine < it.cluster.size(); ++machine) {
    CAPTURE(machine);
    it.AwaitSettled();
    const auto& elections_won = it.cluster.process(machine)->shared_state().elections_won;
    const uint64_t before = elections_won;
    REQUIRE(Call(&it.world, machine, {{{"CLUSTER", "DRAIN", "FOR", "restart"}}}));
    it.world.RunFor(2'000'000);
    for (uint32_t group = 0; group < it.world.options.partitions; ++group)
      CHECK(LeaderOf(it.world, GroupId(group)).value_or(machine) != machine);
    CHECK(elections_won.load() == before);
    REQUIRE(Call(&it.world, machine, {{{"CLUSTER", "DRAIN", "CANCEL"}}}));
    it.world.RunFor(2'000'000);
  }
  CHECK(it.Finish().violation == "");
}

TEST_CASE_FIXTURE(Quiet, "jumps of the wall clock depose nobody") {
  Simulation it(5, Shape{});
  it.Found();
  it.AwaitSettled();
  it.clients.Start(3, {});
  const auto terms = [&] {
    std::vector<Term> all;
    for (uint32_t group = 0; group < it.world.options.partitions; ++group)
      all.push_back(ReplicaAt(it.world, 0, GroupId(group))->term());
    return all;
  };
  const std::vector<Term> before = terms();
  int64_t by_ms = 60'000;
  for (DriverMachine& machine : it.world.machines) {
    machine.clock.JumpWall(by_ms = -by_ms);
    it.world.RunFor(2'000'000);
  }
  CHECK(terms() == before);
  CHECK(it.Finish().violation == "");
}

}  // namespace
}  // namespace torc::cluster::sim
