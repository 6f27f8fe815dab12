// Tables over sweeps of nodes, zones, weights and partition counts, judged by placement_measure.h.
#include "cluster/placement/placement.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <cmath>
#include <map>
#include <set>
#include <string>

#include "base/rng.h"
#include "base/text.h"
#include "cluster/placement/placement_detours.h"
#include "cluster/placement/placement_measure.h"
#include "cluster/placement/placement_shares.h"

namespace torc::cluster {
namespace {

using Nodes = std::vector<PlacementNode>;

// `zones` 0: everybody in one. Weights are 1..weight_max.
Nodes MakeNodes(int count, int zones, int weight_max, uint64_t seed) {
  Rng rng(seed);
  Nodes nodes;
  for (int i = 0; i < count; ++i) {
    const auto zone = static_cast<uint32_t>(zones == 0 ? 0 : i % zones);
    const auto weight = static_cast<uint32_t>(rng.Between(1, weight_max));
    nodes.push_back({NodeId(rng.Next()), ZoneId(zone), weight});
  }
  return nodes;
}

PlacementTable Plan(const PlacementPolicy& policy, const Nodes& nodes,
                    const PlacementTable* previous = nullptr) {
  auto table = PlanPlacement(policy, nodes, previous);
  REQUIRE(table.ok());
  return std::move(*table);
}

// The first rule that `table` breaks, or nothing.
std::string Fault(const PlacementPolicy& policy, const Nodes& nodes, const PlacementTable& table) {
  for (int p = 0; p < table.partition_count(); ++p) {
    const auto owners = table.owners(PartitionId(static_cast<uint16_t>(p)));
    if (std::set<NodeId>(owners.begin(), owners.end()).size() != owners.size()) {
      return Format("partition %d has an owner twice", p);
    }
  }
  if (const int clashes = ZoneClashes(policy, nodes, table); clashes > 0) {
    return Format("%d partitions with too many copies in a zone", clashes);
  }
  for (const NodeLoad& load : MeasureLoads(policy, nodes, table)) {
    if (load.copies > LoadMax(load.copies_share)) {
      return Format("%d copies for a share of %.2f", load.copies, load.copies_share);
    }
    if (load.primaries > LoadMax(load.primaries_share)) {
      return Format("%d primaries for a share of %.2f", load.primaries, load.primaries_share);
    }
  }
  return {};
}

struct Shape {
  int nodes;
  int zones;
  int weight_max;
};

std::vector<Shape> Sweep() {
  std::vector<Shape> shapes;
  for (const int nodes : {3, 4, 5, 7, 10, 30, 64, 100, 200}) {
    for (const int zones : {0, 3, 4, 7}) {
      for (const int weight_max : {1, 3}) {
        if (zones <= nodes) shapes.push_back({nodes, zones, weight_max});
      }
    }
  }
  return shapes;
}

TEST_CASE(
    "loads stay below the cap and zones apart for 3 to 200 nodes, zones, weights and counts") {
  for (const int partitions : {256, 1000, 1024, 16384}) {
    for (const Shape& shape : Sweep()) {
      CAPTURE(partitions);
      CAPTURE(shape.nodes);
      CAPTURE(shape.zones);
      CAPTURE(shape.weight_max);
      const PlacementPolicy policy{.partition_count = partitions};
      const Nodes nodes = MakeNodes(shape.nodes, shape.zones, shape.weight_max, 11);
      const PlacementTable table = Plan(policy, nodes);
      CHECK(Fault(policy, nodes, table) == "");
      const int size_bytes = MeasureClusterSlots(table, SlotsReplicas::kOmit).size_bytes;
      CHECK(size_bytes <= (shape.nodes == 3 ? 40 : 256) * 1024);
    }
  }
}

TEST_CASE("2, 5 and 7 copies are placed as well as 3") {
  for (const int copies : {1, 2, 5, 7}) {
    for (const int zones : {0, 3, 5}) {
      const PlacementPolicy policy{.copies = copies};
      const Nodes nodes = MakeNodes(23, zones, 1, 5);
      CAPTURE(copies);
      CAPTURE(zones);
      CHECK(Fault(policy, nodes, Plan(policy, nodes)) == "");
    }
  }
}

TEST_CASE("fewer nodes than copies: every node has everything") {
  const PlacementPolicy policy{.partition_count = 256};
  const Nodes nodes = MakeNodes(2, 0, 1, 1);
  const PlacementTable table = Plan(policy, nodes);
  CHECK(table.copies() == 2);
  CHECK(Fault(policy, nodes, table) == "");
}

TEST_CASE("the same inputs give the same table, whatever the order of the nodes") {
  const PlacementPolicy policy;
  Nodes nodes = MakeNodes(17, 3, 3, 9);
  const PlacementTable table = Plan(policy, nodes);
  std::reverse(nodes.begin(), nodes.end());
  CHECK(Plan(policy, nodes) == table);
  CHECK(Plan(policy, nodes, &table) == table);
  PlacementPolicy other = policy;
  other.salt = 1;
  CHECK_FALSE(Plan(other, nodes) == table);
}

int CopiesOf(NodeId id, const PlacementTable& table) {
  int copies = 0;
  for (int p = 0; p < table.partition_count(); ++p) {
    const auto owners = table.owners(PartitionId(static_cast<uint16_t>(p)));
    copies += static_cast<int>(std::count(owners.begin(), owners.end(), id));
  }
  return copies;
}

// The least that any table within the caps and zones moves from `before`: `next` without its
// detours (placement_detours_test.cc shows that this is the least). `changed` gets its share at
// least.
int LeastMovedBetween(const PlacementPolicy& policy, const Nodes& nodes, NodeId changed,
                      const PlacementTable& before, const PlacementTable& next) {
  std::map<NodeId, int> index;
  std::vector<ShareNode> members;
  std::vector<DraftNode> draft_nodes;
  std::vector<DetourRemover::Bounds> bounds;
  for (const NodeLoad& load : MeasureLoads(policy, nodes, next)) {
    const auto node = std::find_if(nodes.begin(), nodes.end(),
                                   [&](const PlacementNode& n) { return n.id == load.id; });
    index[load.id] = static_cast<int>(index.size());
    members.push_back({node->weight, static_cast<int>(node->zone.value())});
    draft_nodes.push_back({members.back().zone, load.copies_share});
    const int share = static_cast<int>(load.copies_share);
    bounds.push_back({load.id == changed ? share : 0, CopiesMax(load.copies_share, next.copies())});
  }
  PlacementDraft draft(draft_nodes, policy.partition_count, next.copies(),
                       ZoneCopiesMax(members, next.copies()));
  const auto lay = [&](const PlacementTable& table) {
    for (int p = 0; p < policy.partition_count; ++p) {
      std::set<int> owners;
      for (const NodeId id : table.owners(PartitionId(static_cast<uint16_t>(p)))) {
        if (index.contains(id)) owners.insert(index[id]);
      }
      for (int node = 0; node < draft.node_count(); ++node) {
        if (draft.Owns(p, node) && !owners.contains(node)) draft.Replace(p, node, kVacant);
      }
      for (const int node : owners) {
        if (!draft.Owns(p, node)) draft.Replace(p, kVacant, node);
      }
    }
  };
  lay(before);
  draft.MarkHeld();
  lay(next);
  return CopiesMoved(before, next) - DetourRemover(bounds, &draft).Run();
}

TEST_CASE("a join, a leave and a change of weight move at most 1.1 times the minimum") {
  int changes = 0;
  int forced = 0;
  double moved_sum = 0;
  double gained_sum = 0;
  for (const int partitions : {1024, 4096}) {
    for (const Shape& shape : Sweep()) {
      const PlacementPolicy policy{.partition_count = partitions};
      const Nodes nodes = MakeNodes(shape.nodes, shape.zones, shape.weight_max, 23);
      const PlacementTable table = Plan(policy, nodes);
      Nodes joined = nodes;
      const auto zone = static_cast<uint32_t>(shape.zones == 0 ? 0 : shape.nodes % shape.zones);
      joined.push_back({NodeId(77), ZoneId(zone), 1});
      Nodes left = nodes;
      left.erase(left.begin() + shape.nodes / 2);
      Nodes reweighed = nodes;
      reweighed[1].weight += 1;
      for (const Nodes& after : {joined, left, reweighed}) {
        const PlacementTable next = Plan(policy, after, &table);
        CAPTURE(partitions);
        CAPTURE(shape.nodes);
        CAPTURE(shape.zones);
        CAPTURE(shape.weight_max);
        CAPTURE(after.size());
        CHECK(Fault(policy, after, next) == "");
        const double moved = CopiesMoved(table, next);
        const int gone =
            after.size() < nodes.size() ? CopiesOf(nodes[nodes.size() / 2].id, table) : 0;
        const NodeId changed = after.size() > nodes.size() ? NodeId(77) : nodes[1].id;
        const int least = LeastMovedBetween(policy, after, changed, table, next);
        CHECK(moved <= std::ceil(1.1 * least));
        const double gained = CopiesMovedMin(policy, nodes, after);
        if (moved > std::ceil(1.1 * std::max(gained, static_cast<double>(gone)))) ++forced;
        ++changes;
        moved_sum += moved;
        gained_sum += std::max(gained, static_cast<double>(gone));
      }
    }
  }
  MESSAGE(changes << " changes moved " << moved_sum / gained_sum
                  << " times what shares gain or the departed held; in " << forced
                  << " of them zones and caps force more than 1.1 times that");
  CHECK(forced * 100 <= changes);
}

TEST_CASE(
    "growing from 3 to 60 nodes and shrinking back keeps every rule and the minimum over all") {
  for (const int zones : {0, 3}) {
    const PlacementPolicy policy{.partition_count = 4096};
    CAPTURE(zones);
    Rng rng(31);
    const Nodes all = MakeNodes(60, zones, 1, 31);
    Nodes nodes(all.begin(), all.begin() + 3);
    PlacementTable table = Plan(policy, nodes);
    double moved = 0;
    double minimum = 0;
    const auto change = [&](Nodes after) {
      const PlacementTable next = Plan(policy, after, &table);
      CHECK(Fault(policy, after, next) == "");
      CHECK(MeasureClusterSlots(next, SlotsReplicas::kOmit).size_bytes <= 256 * 1024);
      moved += CopiesMoved(table, next);
      minimum += CopiesMovedMin(policy, nodes, after);
      table = next;
      nodes = std::move(after);
    };
    while (nodes.size() < all.size()) {
      Nodes after = nodes;
      after.push_back(all[nodes.size()]);
      change(std::move(after));
    }
    while (nodes.size() > 3) {
      Nodes after = nodes;
      after.erase(after.begin() + static_cast<std::ptrdiff_t>(rng.Below(after.size())));
      change(std::move(after));
    }
    CHECK(moved <= 1.1 * minimum);
    CHECK(MeasureClusterSlots(table, SlotsReplicas::kList).size_bytes <= 40 * 1024);
  }
}

TEST_CASE("a node of weight 0 owns nothing, as if it had left") {
  const PlacementPolicy policy;
  Nodes nodes = MakeNodes(6, 3, 1, 3);
  const PlacementTable table = Plan(policy, nodes);
  Nodes drained = nodes;
  drained[2].weight = 0;
  Nodes left = nodes;
  left.erase(left.begin() + 2);
  CHECK(Plan(policy, drained, &table) == Plan(policy, left, &table));
}

TEST_CASE("when a third zone appears, copies that shared a zone part") {
  const PlacementPolicy policy{.partition_count = 512};
  Nodes nodes = MakeNodes(8, 2, 1, 4);
  const PlacementTable table = Plan(policy, nodes);
  CHECK(Fault(policy, nodes, table) == "");
  Nodes more = nodes;
  for (uint64_t i = 0; i < 4; ++i) more.push_back({NodeId(100 + i), ZoneId(9), 1});
  CHECK(Fault(policy, more, Plan(policy, more, &table)) == "");
}

TEST_CASE("impossible inputs are refused with the reason") {
  const Nodes nodes = MakeNodes(3, 0, 1, 1);
  CHECK_FALSE(PlanPlacement({.partition_count = 0}, nodes, nullptr).ok());
  CHECK_FALSE(PlanPlacement({.partition_count = 16385}, nodes, nullptr).ok());
  CHECK_FALSE(PlanPlacement({.copies = 0}, nodes, nullptr).ok());
  CHECK_FALSE(PlanPlacement({.copies = kCopiesMax + 1}, nodes, nullptr).ok());
  CHECK_FALSE(PlanPlacement({}, {}, nullptr).ok());
  Nodes twice = nodes;
  twice.push_back(nodes[0]);
  CHECK_FALSE(PlanPlacement({}, twice, nullptr).ok());
  Nodes weightless = nodes;
  for (PlacementNode& node : weightless) node.weight = 0;
  CHECK_FALSE(PlanPlacement({}, weightless, nullptr).ok());
  const PlacementTable table = Plan({.partition_count = 256}, nodes);
  CHECK_FALSE(PlanPlacement({.partition_count = 512}, nodes, &table).ok());
  CHECK_FALSE(PlanPlacement({}, MakeNodes(kPlacementNodesMax + 1, 0, 1, 1), nullptr).ok());
}

}  // namespace
}  // namespace torc::cluster
