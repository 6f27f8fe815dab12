// Whole clusters in an operator's hands: what they say of their health, and how they go on when a
// majority of some copies is lost. As many seeds as TORC_SIM_SEEDS says, else a few.
#include <doctest/doctest.h>

#include <algorithm>
#include <functional>
#include <set>

#include "cluster/raft/generation.h"
#include "sim/seed_count.h"
#include "sim/sim_cluster.h"

namespace torc::cluster::sim {
namespace {

constexpr uint64_t kRecoverySeeds = 8;

class Operated {
 public:
  Operated(uint32_t nodes, uint32_t copies, uint64_t seed)
      : cluster(OptionsFor(nodes, copies), {}, seed), nodes_(nodes) {
    REQUIRE(Until([&] { return All([](const HealthWatch& it) { return IsReady(it); }); }));
    cluster.Advance(3'000'000);
  }

  static bool IsReady(const HealthWatch& health) {
    return health.unready() == HealthWatch::Unready::kNone;
  }
  static bool MayStop(const HealthWatch& health) {
    return health.indispensable() == HealthWatch::Indispensable::kNo;
  }
  const HealthWatch& health(uint32_t node) { return cluster.node(node).machine()->health(); }
  // Of the nodes that run.
  bool All(const std::function<bool(const HealthWatch&)>& holds) {
    for (uint32_t i = 0; i < nodes_; ++i) {
      if (cluster.node(i).alive() && !holds(health(i))) return false;
    }
    return true;
  }
  bool Until(const std::function<bool()>& condition) {
    for (int i = 0; i < 600 && !condition(); ++i) cluster.Advance(50'000);
    return condition();
  }
  bool ServesAll() {
    for (uint32_t group = 0; group <= kPartitions; ++group) {
      if (cluster.PrimaryOf(group) < 0) return false;
    }
    return true;
  }
  void Kill(uint32_t node) { cluster.Apply({.at = {}, .kind = Fault::Kind::kKill, .a = node}); }
  void Start(uint32_t node) { cluster.End({.at = {}, .kind = Fault::Kind::kKill, .a = node}); }

  std::vector<uint32_t> ListAt(uint32_t node, uint32_t key) {
    SimStore store = *cluster.node(node).Store(key / kKeysPerGroup);
    std::vector<Access> read = {{Access::Kind::kReadList, key, 0, {}}};
    store.Execute(&read);
    return read[0].list;
  }

  static constexpr uint32_t kPartitions = 12;
  SimCluster cluster;

 private:
  static SimOptions OptionsFor(uint32_t nodes, uint32_t copies) {
    SimOptions options;
    options.whole = true;
    options.nodes = options.founders = nodes;
    options.groups = kPartitions + 1;
    options.copies = copies;
    options.has_witness = copies == 2;
    options.faults_us = 2'000'000;
    options.settle_us = 20'000'000;
    return options;
  }

  uint32_t nodes_;
};

// The plan names just the groups without a primary, each with its longest log.
void CheckPlan(Operated* it, const RecoveryPlan& plan) {
  World& world = it->cluster.world();
  for (uint32_t group = 0; group <= Operated::kPartitions; ++group) {
    const auto step = std::ranges::find(plan.steps, world.IdOf(group),
                                        [](const auto& one) { return one.order.from.group; });
    REQUIRE((step == plan.steps.end()) == (it->cluster.PrimaryOf(group) >= 0));
    if (step == plan.steps.end() || group == Operated::kPartitions) continue;
    for (const SimNode* node : world.nodes) {
      const Replica* const copy = node->Find(group);
      if (copy == nullptr || IsWitness(*copy)) continue;
      CHECK(std::pair(copy->log().last_term(), copy->log().last_index()) <=
            std::pair(step->order.from.last_term, step->order.from.last_index));
    }
  }
}

// Nothing is lost that a surviving copy had, nor anything acknowledged since.
void CheckKept(Operated* it, const std::map<uint32_t, std::set<uint32_t>>& survived,
               SimTime since) {
  std::map<uint32_t, std::set<uint32_t>> wanted = survived;
  for (const Operation& op : it->cluster.history()) {
    for (const Access& access : op.accesses) {
      const bool counts = op.ending == Ending::kOk && op.called >= since;
      if (counts && access.kind == Access::Kind::kAppend) wanted[access.key].insert(access.value);
    }
  }
  for (const auto& [key, values] : wanted) {
    const auto primary = static_cast<uint32_t>(it->cluster.PrimaryOf(key / kKeysPerGroup));
    const std::vector<uint32_t> list = it->ListAt(primary, key);
    CHECK(std::ranges::includes(std::set(list.begin(), list.end()), values));
  }
}

std::map<uint32_t, std::set<uint32_t>> CommittedValues(Operated* it) {
  std::map<uint32_t, std::set<uint32_t>> values;
  for (uint32_t key = 0; key < Operated::kPartitions * kKeysPerGroup; ++key) {
    for (const SimNode* node : it->cluster.world().nodes) {
      const Replica* const copy = node->Find(key / kKeysPerGroup);
      if (copy == nullptr || copy->Dirty() || copy->role() == Role::kPrimary) continue;
      if (key % kKeysPerGroup < kRegistersPerGroup || IsWitness(*copy)) continue;
      const std::vector<uint32_t> list = it->ListAt(node->index(), key);
      values[key].insert(list.begin(), list.end());
    }
  }
  return values;
}

TEST_CASE("groups without a quorum go on from their best copy, and returning nodes do no harm") {
  size_t recovered = 0;
  for (uint64_t seed = 1; seed <= SeedCount(kRecoverySeeds); ++seed) {
    CAPTURE(seed);
    Rng rng(seed);
    const auto nodes = static_cast<uint32_t>(rng.Between(3, 8));
    Operated it(nodes, seed % 4 == 0 ? 2 : 3, seed);
    const auto first = static_cast<uint32_t>(rng.Below(nodes));
    const auto lost_count = static_cast<uint32_t>(rng.Between(2, nodes - 1));
    for (uint32_t i = 0; i < lost_count; ++i) {
      it.Kill((first + i) % nodes);
      it.cluster.Advance(rng.Between(0, 400'000));
    }
    it.cluster.Advance(rng.Between(4'000'000, 8'000'000));
    SimNode& asked = it.cluster.node((first + nodes - 1) % nodes);
    REQUIRE(it.Until([&] { return asked.machine()->PlanRecovery().is_complete; }));
    const RecoveryPlan plan = asked.machine()->PlanRecovery();
    CheckPlan(&it, plan);
    // Nodes that are waited for are not forgotten.
    if (!plan.steps.empty()) CHECK(plan.lost.size() == lost_count);
    recovered += plan.steps.size();
    const auto survived = CommittedValues(&it);
    const SimTime confirmed_at = it.cluster.world().now;
    asked.ConfirmRecovery(plan);
    REQUIRE(it.Until([&] { return it.ServesAll(); }));
    it.cluster.Advance(rng.Between(300'000, 3'000'000));
    for (uint32_t i = 0; i < lost_count; ++i) it.Start((first + i) % nodes);
    const RunResult result = it.cluster.Run();
    REQUIRE(result.violation == "");
    CheckKept(&it, survived, confirmed_at);
    for (uint32_t group = 0; group < Operated::kPartitions; ++group) {
      const auto primary = static_cast<uint32_t>(it.cluster.PrimaryOf(group));
      const bool was_planned = std::ranges::any_of(
          plan.steps, [&](const auto& step) { return step.order.from.group == GroupId(group); });
      CHECK((GenerationOf(it.cluster.node(primary).Find(group)->term()) > 0) == was_planned);
    }
  }
  CHECK(recovered > 0);
}

TEST_CASE("every node finds the same groups down, and none that is served") {
  Operated it(6, 3, 1);
  it.Kill(0);
  it.Kill(1);
  it.Kill(2);
  it.cluster.Advance(6'000'000);
  size_t down = 0;
  for (uint32_t group = 0; group < Operated::kPartitions; ++group) {
    const bool is_down = it.cluster.PrimaryOf(group) < 0;
    down += is_down ? 1 : 0;
    CHECK(it.All([&](const HealthWatch& health) {
      return (health.Of(GroupId(group)) == GroupHealth::kDown) == is_down;
    }));
  }
  CHECK(down > 0);
  CHECK(down < Operated::kPartitions);
  CHECK(it.All(Operated::IsReady));
}

TEST_CASE("a rollout with empty disks that waits for readiness alone loses nothing") {
  for (uint64_t seed = 1; seed <= SeedCount(kRecoverySeeds) / 2; ++seed) {
    CAPTURE(seed);
    const auto nodes = static_cast<uint32_t>(3 + seed % 3);
    Operated it(nodes, 3, seed);
    for (uint32_t node = 0; node < nodes; ++node) {
      it.Kill(node);
      it.cluster.node(node).Wipe();
      it.Start(node);
      REQUIRE(it.Until([&] { return Operated::IsReady(it.health(node)); }));
    }
    REQUIRE(it.cluster.Run().violation == "");
  }
}

TEST_CASE("while one of three nodes is away, neither of the others may be stopped") {
  Operated it(3, 3, 2);
  CHECK(it.All(Operated::MayStop));
  it.Kill(0);
  it.cluster.Advance(1'000'000);
  for (int i = 0; i < 8; ++i) {  // also when it has been given up
    CHECK(it.All([](const HealthWatch& health) { return !Operated::MayStop(health); }));
    it.cluster.Advance(1'000'000);
  }
  it.Start(0);
  CHECK(it.Until([&] { return it.All(Operated::MayStop) && it.All(Operated::IsReady); }));
}

TEST_CASE("a node whose disk fails loses its copies, and gets some again when it is mended") {
  Operated it(5, 3, 3);
  it.cluster.node(1).SetCondition({.ailment = Ailment::kFullDisk});
  const auto has_copies = [&] {
    return !it.cluster.node(1).machine()->groups().replicas().empty();
  };
  CHECK(it.Until([&] { return !has_copies(); }));
  it.cluster.Advance(3'000'000);
  CHECK(!has_copies());
  CHECK(it.All(
      [](const HealthWatch& health) { return health.Of(NodeId(2)) == NodeHealth::kFailing; }));
  it.cluster.node(1).SetCondition({});
  CHECK(it.cluster.Run().violation == "");
}

}  // namespace
}  // namespace torc::cluster::sim
