#include "cluster/placement/load_balancer.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <cmath>
#include <set>
#include <utility>

#include "base/rng.h"
#include "cluster/placement/load_plan.h"
#include "cluster/placement/placement_codec.h"
#include "cluster/placement/placement_of_topology.h"
#include "cluster/placement/placement_witnesses.h"

namespace torc::cluster {
namespace {

struct FleetShape {
  size_t nodes = 3;
  int partitions = 256;
  int copies = 3;
  uint32_t zones = 1;
  size_t threads = 1;
  uint64_t limit_bytes = 0;
  uint64_t seed = 1;
};

// A cluster whose moves take no time, and whose measurements are off by up to 10 % for each node and
// another 20 % for each partition.
struct LoadedFleet {
  explicit LoadedFleet(const FleetShape& shape)
      : rng(shape.seed), loads(static_cast<size_t>(shape.partitions)) {
    std::vector<PlacementNode> placed;
    for (size_t i = 0; i < shape.nodes; ++i) {
      placed.push_back({NodeId(i + 1), ZoneId(static_cast<uint32_t>(i % shape.zones))});
      nodes.push_back({placed[i].id, placed[i].zone, shape.threads, 0.005, shape.limit_bytes});
    }
    const PlacementPolicy policy{
        .partition_count = shape.partitions, .copies = shape.copies, .salt = shape.seed};
    table = PlanPlacement(policy, placed, nullptr).value();
    if (shape.copies == 2) table.set_witnesses(PlanWitnesses(placed, table, nullptr));
  }

  LoadModel Model() const { return {table, nodes, loads}; }

  // Gives each of many keys its share of `busy` for each thread, in a random partition.
  void Zipf(double exponent, double busy) {
    constexpr int kKeys = 20'000;
    double sum = 0;
    for (PartitionLoad& load : loads) load.cpu = 0;
    for (int rank = 1; rank <= kKeys; ++rank) {
      const double weight = std::pow(rank, -exponent);
      loads[rng.Below(loads.size())].cpu += weight;
      sum += weight;
    }
    const auto threads = static_cast<double>(nodes.size() * nodes[0].threads);
    for (PartitionLoad& load : loads) load.cpu *= busy * threads / sum;
  }
  // Spreads `cpu` over the partitions that the node leads now.
  void LoadOnly(size_t node, double cpu) {
    const LoadModel model = Model();
    for (size_t i = 0; i < loads.size(); ++i) {
      loads[i].cpu = model.leader(i) == node ? cpu / static_cast<double>(model.led_count(node)) : 0;
    }
  }

  // Returns how many leads and copies have moved.
  size_t Run(int seconds) {
    const size_t before = leads + copies;
    for (int i = 0; i < seconds; ++i) {
      now += 1'000'000;
      const auto round = balancer.Look(table, Sample(), conditions, now);
      if (!round.has_value()) continue;
      CHECK(round->lead_count <= loads.size() / LoadPlan::kLeadsPart + 1);
      leads += round->lead_count;
      copies += round->copy_count;
      table = round->table;
      last = *round;
    }
    return leads + copies - before;
  }
  LoadSample Sample() {
    LoadSample sample{nodes, loads};
    std::vector<double> errors;
    for (size_t i = 0; i < nodes.size(); ++i) errors.push_back(0.9 + 0.2 * rng.Unit());
    for (size_t i = 0; i < loads.size(); ++i) {
      const NodeId leader = table.primary(PartitionId(static_cast<uint16_t>(i)));
      sample.partitions[i].cpu *= errors[leader.value() - 1] * (0.8 + 0.4 * rng.Unit());
    }
    return sample;
  }

  // The highest load of a node relative to the mean, or to its hottest partition if that is more.
  double Worst() const {
    const LoadModel model = Model();
    std::vector<double> bounds(nodes.size(), model.mean_busy());
    for (size_t i = 0; i < loads.size(); ++i) {
      const size_t leader = model.leader(i);
      bounds[leader] = std::max(bounds[leader], loads[i].cpu / model.Threads(leader));
    }
    double worst = 0;
    for (size_t i = 0; i < nodes.size(); ++i) worst = std::max(worst, model.Busy(i) / bounds[i]);
    return worst;
  }
  // For each node its number of copies, then for each partition the numbers of members and zones.
  std::vector<size_t> Spread() const {
    const LoadModel model = Model();
    std::vector<size_t> counts;
    for (size_t i = 0; i < nodes.size(); ++i) counts.push_back(model.held(i).size());
    for (size_t i = 0; i < loads.size(); ++i) {
      std::set<size_t> members(model.owners(i).begin(), model.owners(i).end());
      if (const auto witness = table.witness(PartitionId(static_cast<uint16_t>(i))))
        members.insert(witness->value() - 1);
      std::set<ZoneId> zones;
      for (const size_t member : members) zones.insert(nodes[member].zone);
      counts.insert(counts.end(), {members.size(), zones.size()});
    }
    return counts;
  }

  Rng rng;
  std::vector<LoadedNode> nodes;
  std::vector<PartitionLoad> loads;
  PlacementTable table;
  LoadBalancer balancer;
  LoadBalancer::Conditions conditions{.cpu_min = 0.2};
  MonoUs now;
  BalanceRound last;
  size_t leads = 0;
  size_t copies = 0;
};

TEST_CASE(
    "after a shift of a Zipf load all nodes are within 15 % in 30 s, and then nothing moves") {
  for (const FleetShape& shape :
       std::vector<FleetShape>{{.nodes = 3},
                               {.nodes = 6, .copies = 1},
                               {.nodes = 9, .copies = 2, .zones = 3},
                               {.nodes = 12, .zones = 3, .threads = 4},
                               {.nodes = 100, .partitions = 1024},
                               {.nodes = 100, .partitions = 1024, .zones = 3}}) {
    LoadedFleet fleet(shape);
    const std::vector<size_t> spread = fleet.Spread();
    for (const double exponent : {0.99, 0.7, 1.2}) {
      CAPTURE(shape.nodes);
      CAPTURE(shape.zones);
      CAPTURE(exponent);
      fleet.Zipf(exponent, 0.3);
      const double before = fleet.Worst();
      fleet.leads = fleet.copies = 0;
      fleet.Run(30);
      MESSAGE(shape.nodes << " nodes, exponent " << exponent << ": from " << before << " to "
                          << fleet.Worst() << " with " << fleet.leads << " leads and "
                          << fleet.copies << " copies");
      CHECK(fleet.Worst() <= 1.15);
      fleet.Run(60);
    }
    fleet.Run(90);
    CHECK(fleet.Run(600) == 0);
    CHECK(fleet.Spread() == spread);
  }
}

TEST_CASE("a load on one node's keys is spread by leads alone, also if the planner is replaced") {
  LoadedFleet fleet({.partitions = 1024});
  fleet.LoadOnly(1, 0.9);
  CHECK(fleet.Run(3) == 0);
  CHECK(fleet.Run(1) > 0);
  CHECK(fleet.last.cause == BalanceRound::Cause::kNodeCpu);
  CHECK(fleet.last.node == NodeId(2));
  CHECK(fleet.last.after < fleet.last.before);
  fleet.balancer = {};
  fleet.Run(20);
  CHECK(fleet.Worst() <= 1.15);
  CHECK(fleet.copies == 0);
  fleet.balancer = {};
  CHECK(fleet.Run(100) == 0);
}

TEST_CASE("nothing moves for a light load, a spike, or while the last moves are under way") {
  LoadedFleet fleet({});
  fleet.LoadOnly(0, 0.1);
  CHECK(fleet.Run(60) == 0);
  for (PartitionLoad& load : fleet.loads) load.cpu = 1.5 / 256;
  fleet.Run(30);
  fleet.leads = 0;
  fleet.nodes[0].other_cpu = 0.5;
  CHECK(fleet.Run(1) == 0);
  fleet.nodes[0].other_cpu = 0;
  CHECK(fleet.Run(60) == 0);
  fleet.LoadOnly(0, 0.9);
  fleet.conditions.is_settled = false;
  CHECK(fleet.Run(60) == 0);
}

TEST_CASE("an imbalance that grows slowly is not accepted") {
  LoadedFleet fleet({});
  for (PartitionLoad& load : fleet.loads) load.cpu = 0.9 / 256;
  for (int minute = 0; minute < 20; ++minute) {
    fleet.nodes[0].other_cpu += 0.006;
    fleet.Run(60);
    CHECK(fleet.Worst() <= 1.15);
  }
}

TEST_CASE("a load that flips every second is balanced by its average, once") {
  LoadedFleet fleet({});
  fleet.LoadOnly(0, 0.9);
  std::vector<PartitionLoad> other = fleet.loads;
  fleet.LoadOnly(1, 0.9);
  const auto flip = [&](int seconds) {
    size_t moved = 0;
    for (int i = 0; i < seconds; ++i) {
      std::swap(other, fleet.loads);
      moved += fleet.Run(1);
    }
    return moved;
  };
  CHECK(flip(60) < 128);
  CHECK(flip(600) == 0);
  for (size_t i = 0; i < other.size(); ++i) fleet.loads[i].cpu += other[i].cpu;
  CHECK(fleet.Worst() <= 1.15);
}

TEST_CASE("a partition that is hotter than a node stays, and its node leads little else") {
  for (const size_t node_count : {3U, 10U}) {
    LoadedFleet fleet({.nodes = node_count});
    for (PartitionLoad& load : fleet.loads) load.cpu = 0.2 * static_cast<double>(node_count) / 256;
    fleet.loads[7].cpu = 0.8;
    const NodeId leader = fleet.table.primary(PartitionId(7));
    fleet.Run(60);
    CHECK(fleet.Worst() <= 1.15);
    CHECK(fleet.Run(600) == 0);
    CHECK(fleet.table.primary(PartitionId(7)) == leader);
  }
}

TEST_CASE("a busy thread is relieved by the same thread of other nodes") {
  LoadedFleet fleet({.threads = 2});
  const LoadModel before = fleet.Model();
  // All nodes are equally busy: the first on its first thread, the others mostly on their second.
  for (size_t i = 0; i < fleet.loads.size(); ++i) {
    const double share = before.leader(i) == 0 ? 1 : 0.25;
    fleet.loads[i].cpu = (i % 2 == 0 ? share : 1 - share) * 0.8 / 43;
  }
  fleet.Run(40);
  const LoadModel after = fleet.Model();
  for (size_t node = 0; node < 3; ++node)
    CHECK(after.BusiestThread(node) <= LoadPlan::kThreadRatio * after.mean_busy());
  CHECK(fleet.Worst() <= 1.15);
  CHECK(fleet.Run(600) == 0);
}

TEST_CASE("a full node swaps large partitions for small ones") {
  constexpr uint64_t kLimit = uint64_t{1} << 30;
  LoadedFleet fleet({.nodes = 9, .zones = 3, .limit_bytes = kLimit});
  const std::vector<size_t> spread = fleet.Spread();
  const std::vector<size_t> held = fleet.Model().held(0);
  for (PartitionLoad& load : fleet.loads) load.bytes = kLimit / 1000;
  for (const size_t partition : held) fleet.loads[partition].bytes = kLimit / 200;
  CHECK(fleet.Run(60) == 0);  // uneven, but less than half full
  for (const size_t partition : held) fleet.loads[partition].bytes = kLimit / 90;
  fleet.Run(120);
  CHECK(fleet.last.cause == BalanceRound::Cause::kMemory);
  const LoadModel after = fleet.Model();
  for (size_t node = 0; node < 9; ++node) CHECK(after.Full(node) <= 0.55);
  CHECK(fleet.Run(600) == 0);
  CHECK(fleet.Spread() == spread);
}

TEST_CASE("no copy moves to a node that has no room for it") {
  LoadedFleet fleet({.nodes = 4, .copies = 1, .limit_bytes = 64'000});
  for (PartitionLoad& load : fleet.loads) load.bytes = 950;
  fleet.LoadOnly(0, 0.9);
  CHECK(fleet.Run(60) == 0);
}

TEST_CASE("the placement keeps a balanced table until the nodes change, or balancing ends") {
  LoadedFleet fleet({.nodes = 4});
  TopologyCommand found{.kind = TopologyCommand::Kind::kFound,
                        .cluster_id = 1,
                        .partition_count = 256,
                        .copies = 3,
                        .bytes = EncodePlacement(fleet.table)};
  for (const LoadedNode& node : fleet.nodes)
    found.nodes.push_back({.id = node.id, .status = NodeStatus::kActive});
  TopologyState topology;
  topology.Apply(found);
  const auto is_kept = [](const TopologyState& state) {
    return !NextPlacement(PolicyOf(state), state).has_value();
  };
  fleet.LoadOnly(0, 0.9);
  fleet.Run(30);
  const std::vector<TopologyCommand> commands = BalanceByLoad(topology, fleet.table);
  for (const TopologyCommand& command : commands) {
    CHECK(topology.Apply(command) == TopologyResult::kOk);
    CHECK(is_kept(topology));
  }
  CHECK(DecodePlacement(topology.placement()) == fleet.table);
  TopologyCommand drain{.kind = TopologyCommand::Kind::kSetStatus, .nodes = {found.nodes[3]}};
  drain.nodes[0].status = NodeStatus::kDraining;
  for (const TopologyCommand& change : {EndBalanceByLoad(), drain}) {
    TopologyState changed = topology;
    changed.Apply(change);
    CHECK(!is_kept(changed));
  }
  // The table of a drain is not taken for the balanced one when the drain is cancelled.
  topology.Apply(drain);
  topology.Apply(NextPlacement(PolicyOf(topology), topology).value());
  drain.nodes[0].status = NodeStatus::kActive;
  topology.Apply(drain);
  CHECK(!is_kept(topology));
  CHECK(topology.Apply(commands[1]) == TopologyResult::kStale);
}

}  // namespace
}  // namespace torc::cluster
