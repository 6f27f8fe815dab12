// Balancing by load, and drains that the cluster takes back.
#include <doctest/doctest.h>

#include <algorithm>
#include <cmath>
#include <numeric>

#include "base/key_slot.h"
#include "sim/driver/cluster_truth.h"
#include "sim/driver/quiet.h"
#include "sim/driver/simulation.h"
#include "sim/seed_count.h"

namespace torc::cluster::sim {
namespace {

// A cluster with checked clients, and a steady stream of reads that keeps its nodes 30 % busy.
struct Loaded : Simulation {
  static constexpr int64_t kReadsPerSecond = 400;

  Loaded(uint64_t seed, const Shape& shape, std::optional<size_t> only_entry = {})
      : Simulation(seed,
                   [=](DriverWorld* chosen) {
                     shape(chosen);
                     if (only_entry.has_value())
                       chosen->options.standalone_port = kSimClientPort + 1;
                     chosen->command_cpu_us =
                         static_cast<int64_t>(shape.machines) * 300'000 / kReadsPerSecond;
                   }),
        entry(only_entry),
        keys(static_cast<size_t>(shape.partitions)) {
    Found();
    AwaitSettled();
    for (int i = 0; std::ranges::count(keys, "") > 0; ++i) {
      const std::string key = "load" + std::to_string(i);
      keys[PartitionOf(KeySlot(key), static_cast<int>(keys.size())).value()] = key;
    }
    // They use `port`, where a moved lead does save work.
    if (!entry.has_value()) clients.Start(2, {.think_us_max = 400'000});
    Shift(0);
    Read();
  }

  // A Zipf distribution whose hottest partitions are those that the machine leads now.
  void Shift(size_t machine) {
    ranked.resize(keys.size());
    std::iota(ranked.begin(), ranked.end(), 0U);
    std::ranges::stable_partition(
        ranked, [&](uint32_t partition) { return LeaderOf(world, GroupId(partition)) == machine; });
    sums = {0};
    for (size_t rank = 0; rank < keys.size(); ++rank)
      sums.push_back(sums.back() + 1 / static_cast<double>(rank + 4));
  }
  void Read() {
    if (is_stopped) return;
    world.After(1'000'000 / kReadsPerSecond, [this] { Read(); });
    place = std::fmod(place + 0.6180339887, 1);
    const auto rank = std::ranges::upper_bound(sums, place * sums.back()) - sums.begin() - 1;
    const uint32_t partition = ranked[static_cast<size_t>(rank)];
    const auto note = [this](const Replies& replies) {
      const bool is_error =
          replies.empty() || (replies[0].IsError() && !replies[0].text.starts_with("MOVED"));
      error_count += is_error ? 1 : 0;
    };
    if (const auto leader = LeaderOf(world, GroupId(partition)))
      Call(&world, entry.value_or(*leader),
           {.commands = {{"GET", keys[partition]}},
            .answer = note,
            .is_standalone = entry.has_value()});
  }

  // The busiest node's share of the reads, relative to the mean.
  double Busiest() const {
    std::vector<double> shares(world.machines.size());
    for (size_t rank = 0; rank < ranked.size(); ++rank)
      shares[LeaderOf(world, GroupId(ranked[rank])).value()] += sums[rank + 1] - sums[rank];
    return std::ranges::max(shares) * static_cast<double>(shares.size()) / sums.back();
  }
  size_t Planner() const { return LeaderOf(world, kTopologyGroup).value(); }
  Epoch epoch() const { return NodeAt(world, Planner())->epoch(); }
  void CheckEnd() {
    is_stopped = true;
    world.RunFor(10'000'000);
    AwaitSettled();
    const DriverResult result = Finish();
    INFO(result.story);
    CHECK(result.violation == "");
  }

  std::optional<size_t> entry;    // the machine whose standalone port gets all reads
  std::vector<std::string> keys;  // by partition
  std::vector<uint32_t> ranked;   // partitions, the hottest first
  std::vector<double> sums;       // of the weights before each rank
  double place = 0;
  int error_count = 0;
  bool is_stopped = false;
};

TEST_CASE_FIXTURE(Quiet,
                  "a load on the keys of one node is spread in 30 s, and then nothing moves") {
  for (const Shape& shape : {Shape{.machines = 3, .partitions = 48},
                             Shape{.machines = 4, .partitions = 48, .copies = 1}}) {
    Loaded it(1, shape);
    const double before = it.Busiest();
    it.world.RunFor(30'000'000);
    MESSAGE("the busiest node, relative to the mean: " << before << ", then " << it.Busiest());
    CHECK(before > 1.5);
    // With one copy leads cannot move by themselves, and copies take longer.
    if (shape.copies == 1) it.world.RunFor(30'000'000);
    CHECK(it.Busiest() <= 1.15);
    it.world.RunFor(20'000'000);
    const Epoch epoch = it.epoch();
    it.world.RunFor(30'000'000);
    CHECK(it.epoch() == epoch);
    CHECK(it.error_count == 0);

    // The next planner keeps the balance, and ends it when asked.
    it.cluster.Kill(it.Planner(), 2'000'000);
    it.world.RunFor(10'000'000);
    CHECK(IsBalancedByLoad(NodeAt(it.world, 0)->topology()));
    CHECK(it.Busiest() <= 1.15);
    it.world.options.live.balances = false;
    it.world.RunFor(10'000'000);
    CHECK(!IsBalancedByLoad(NodeAt(it.world, 0)->topology()));
    it.CheckEnd();
  }
}

TEST_CASE_FIXTURE(Quiet, "a node keeps the leads that only its own standalone clients use") {
  for (uint64_t seed = 1; seed <= SeedCount(5); ++seed) {
    CAPTURE(seed);
    Loaded it(seed, {.machines = 3, .partitions = 12}, 0);
    const double before = it.Busiest();
    CHECK(before > 1.4);
    it.world.RunFor(15'000'000);
    CHECK(it.Busiest() >= before);
    CHECK(it.error_count == 0);
  }
}

TEST_CASE_FIXTURE(Quiet, "under faults the balancer goes on, and loses no write") {
  for (uint64_t seed = 1; seed <= SeedCount(4); ++seed) {
    CAPTURE(seed);
    Loaded it(seed, {.machines = 6, .partitions = 36, .copies = seed % 2 == 0 ? 2 : 3});
    for (int round = 0; round < 3; ++round) {
      it.Shift(it.world.rng.Below(6));
      // The planner is struck just as it has proposed a round.
      const size_t planner = it.Planner();
      const auto moved = [&] { return it.cluster.process(planner)->health()->load.leads_moved; };
      const uint64_t before = moved();
      for (int i = 0; i < 20'000 && moved() == before; ++i) it.world.RunFor(1'000);
      it.world.RunFor(it.world.rng.Between(0, 2'000));
      round == 1 ? it.cluster.Isolate(planner, 2'000'000) : it.cluster.Kill(planner, 1'000'000);
      it.world.RunFor(5'000'000);
    }
    it.world.RunFor(30'000'000);
    it.AwaitSettled();
    MESSAGE("the busiest node, relative to the mean: " << it.Busiest());
    CHECK(it.Busiest() <= 1.25);
    it.CheckEnd();
  }
}

TEST_CASE_FIXTURE(Quiet, "of two safe drains at once that leave too few nodes, one is cancelled") {
  Simulation it(1, Shape{.machines = 4});
  it.Found();
  it.AwaitSettled();
  int accepted = 0;
  for (const size_t machine : {2U, 3U}) {
    Call(&it.world, machine,
         {.commands = {{"CLUSTER", "DRAIN", "SAFELY"}},
          .answer = [&](const Replies& replies) { accepted += replies.at(0).IsError() ? 0 : 1; }});
  }
  it.world.after_turn = [&](size_t machine) {
    if (NodeAt(it.world, machine)->view().placement()->copies() < 3)
      it.world.Violate("a copy is dropped");
  };
  it.world.RunFor(15'000'000);
  CHECK(accepted == 2);
  CHECK(NodeAt(it.world, 0)->topology().nodes().size() == 3);
  CHECK(it.world.violation() == "");
}

}  // namespace
}  // namespace torc::cluster::sim
