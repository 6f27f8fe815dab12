// Clusters in an operator's hands: what they say of their health, and what they would do when a majority of
// some copies is lost. The workloads `recovery` and `operators` go through with it.
#include <doctest/doctest.h>

#include <algorithm>
#include <functional>

#include "sim/driver/cluster_truth.h"
#include "sim/driver/quiet.h"
#include "sim/driver/simulation.h"
#include "sim/seed_count.h"

namespace torc::cluster::sim {
namespace {

bool IsReady(const HealthWatch& health) {
  return health.unready() == HealthWatch::Unready::kNone;
}

bool MayStop(const HealthWatch& health) {
  return health.indispensable() == HealthWatch::Indispensable::kNo;
}

struct Operated : Simulation {
  static constexpr uint32_t kPartitions = 16;

  Operated(size_t machines, int64_t copies, uint64_t seed)
      : Simulation(seed, Shape{.machines = machines, .partitions = kPartitions, .copies = copies}) {
    Found();
    AwaitSettled();
    clients.Start(3, {.think_us_max = 240'000});
    world.RunFor(3'000'000);
    REQUIRE(All(IsReady));
  }
  // Of the nodes that run.
  bool All(const std::function<bool(const HealthWatch&)>& holds) const {
    for (size_t i = 0; i < cluster.size(); ++i) {
      if (NodeAt(world, i) != nullptr && !holds(NodeAt(world, i)->health())) return false;
    }
    return true;
  }
  void Kill(size_t machine) { cluster.Kill(machine, DriverCluster::kForGood); }
};

void CheckPlan(const DriverWorld& world, const RecoveryPlan& plan) {
  for (uint32_t i = 0; i <= Operated::kPartitions; ++i) {
    const GroupId group = i < Operated::kPartitions ? GroupId(i) : kTopologyGroup;
    const auto step =
        std::ranges::find(plan.steps, group, [](const auto& one) { return one.order.from.group; });
    REQUIRE((step == plan.steps.end()) == LeaderOf(world, group).has_value());
    if (step == plan.steps.end() || group == kTopologyGroup) continue;
    for (size_t machine = 0; machine < world.machines.size(); ++machine) {
      const Replica* const copy = ReplicaAt(world, machine, group);
      if (copy == nullptr || IsWitness(*copy)) continue;
      CHECK(std::pair(copy->log().last_term(), copy->log().last_index()) <=
            std::pair(step->order.from.last_term, step->order.from.last_index));
    }
  }
}

TEST_CASE_FIXTURE(
    Quiet, "a plan of recovery names just the groups without a leader, each with its longest log") {
  size_t step_count = 0;
  for (uint64_t seed = 1; seed <= SeedCount(2); ++seed) {
    CAPTURE(seed);
    Rng rng(seed);
    const auto count = static_cast<size_t>(rng.Between(3, 8));
    Operated it(count, seed % 2 == 0 ? 2 : 3, seed);
    const size_t first = rng.Below(count);
    const size_t lost_count = 2 + rng.Below(count - 2);
    for (size_t i = 0; i < lost_count; ++i) {
      it.Kill((first + i) % count);
      it.world.RunFor(rng.Between(0, 400'000));
    }
    it.world.RunFor(rng.Between(4'000'000, 8'000'000));
    const Node& asked = *NodeAt(it.world, (first + count - 1) % count);
    REQUIRE(
        it.world.RunUntil([&] { return PlanRecovery(asked.view(), asked.health()).is_complete; }));
    const RecoveryPlan plan = PlanRecovery(asked.view(), asked.health());
    CheckPlan(it.world, plan);
    // Nodes that are waited for are not forgotten.
    if (!plan.steps.empty()) CHECK(plan.lost.size() == lost_count);
    step_count += plan.steps.size();
    CHECK(it.world.violation() == "");
  }
  CHECK(step_count > 0);
}

TEST_CASE_FIXTURE(Quiet, "every node finds the same groups down, and none that is served") {
  Operated it(6, 3, 1);
  for (const size_t machine : {0, 1, 2}) it.Kill(machine);
  it.world.RunFor(6'000'000);
  size_t down = 0;
  for (uint32_t group = 0; group < Operated::kPartitions; ++group) {
    const bool is_down = !LeaderOf(it.world, GroupId(group)).has_value();
    down += is_down ? 1 : 0;
    CHECK(it.All([&](const HealthWatch& health) {
      return (health.Of(GroupId(group)) == GroupHealth::kDown) == is_down;
    }));
  }
  CHECK(down > 0);
  CHECK(down < Operated::kPartitions);
  CHECK(it.All(IsReady));
}

TEST_CASE_FIXTURE(Quiet, "while one of three nodes is away, neither of the others may be stopped") {
  Operated it(3, 3, 2);
  CHECK(it.All(MayStop));
  it.Kill(0);
  for (int i = 0; i < 8; ++i) {
    it.world.RunFor(i < 7 ? 1'000'000 : it.world.options.live.replace_after_s * 1'000'000);
    CHECK(it.All([](const HealthWatch& health) { return !MayStop(health); }));
  }
  it.cluster.Start(0);
  CHECK(it.world.RunUntil([&] { return it.All(MayStop) && it.All(IsReady); }));
  CHECK(it.Finish().violation == "");
}

TEST_CASE_FIXTURE(
    Quiet, "a node whose disk is full loses its copies, and gets some again when it has room") {
  Operated it(5, 3, 3);
  const Node& node = *NodeAt(it.world, 1);
  uint64_t& room_bytes = it.world.machines[1].disk->room_bytes;
  room_bytes = 0;
  CHECK(it.world.RunUntil([&] { return node.groups().replicas().empty(); }));
  it.world.RunFor(3'000'000);
  CHECK(node.groups().replicas().empty());
  CHECK(it.All(
      [&](const HealthWatch& health) { return health.Of(node.id()) == NodeHealth::kFailing; }));
  room_bytes = UINT64_MAX;
  it.AwaitSettled();
  CHECK(!node.groups().replicas().empty());
  CHECK(it.Finish().violation == "");
}

}  // namespace
}  // namespace torc::cluster::sim
