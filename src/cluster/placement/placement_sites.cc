#include "cluster/placement/placement_sites.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

namespace torc::cluster {
namespace {

// Neighbouring partitions keep one leader while it is ahead by no more than this part of all leads, so
// that there are few slot ranges.
constexpr int kLeadSlackParts = 128;

// The result depends only on who owns what, so planning it again changes nothing.
PlacementTable OrderByLeadPriority(const PlacementTable& table,
                                   std::span<const PlacementNode> nodes) {
  struct Candidate {
    PlacementNode node;
    int led = 0;
  };
  std::map<NodeId, Candidate> candidates;
  for (const PlacementNode& node : nodes) candidates[node.id] = {node};
  const int slack = table.partition_count() / kLeadSlackParts;
  std::vector<NodeId> ordered;
  NodeId last_leader;
  for (int i = 0; i < table.partition_count(); ++i) {
    const auto present = table.owners(PartitionId(static_cast<uint16_t>(i)));
    std::vector<NodeId> owners(present.begin(), present.end());
    std::ranges::sort(owners, {},
                      [&](NodeId id) { return std::pair(-candidates[id].node.lead_priority, id); });
    const auto leader = std::ranges::min_element(owners, {}, [&](NodeId id) {
      const auto& [node, led] = candidates[id];
      return std::pair(-node.lead_priority,
                       static_cast<double>(led - (id == last_leader ? slack : 0)) / node.weight);
    });
    std::rotate(owners.begin(), leader, leader + 1);
    last_leader = owners.front();
    ++candidates[last_leader].led;
    ordered.insert(ordered.end(), owners.begin(), owners.end());
  }
  return {table.partition_count(), table.copies(), std::move(ordered)};
}

// Plans the first copy among `preferred`, and the others among `rest`.
StatusOr<PlacementTable> PlanApart(PlacementPolicy policy, std::span<const PlacementNode> preferred,
                                   std::span<const PlacementNode> rest,
                                   const PlacementTable* previous) {
  const auto at = [](int i) { return PartitionId(static_cast<uint16_t>(i)); };
  const auto is_preferred = [&](NodeId id) {
    return std::ranges::count(preferred, id, &PlacementNode::id) > 0;
  };
  const int count = policy.partition_count;
  const int copies = policy.copies;
  std::vector<NodeId> firsts;
  std::vector<NodeId> others;
  for (int i = 0; previous != nullptr && i < count; ++i) {
    std::vector<NodeId> owners(previous->owners(at(i)).begin(), previous->owners(at(i)).end());
    std::stable_partition(owners.begin(), owners.end(), is_preferred);
    firsts.push_back(owners.front());
    others.insert(others.end(), owners.begin() + 1, owners.end());
  }
  const auto plan = [&](std::span<const PlacementNode> nodes, int wanted,
                        std::vector<NodeId> before) {
    policy.copies = wanted;
    if (before.empty()) return PlanPlacement(policy, nodes, nullptr);
    const int had = static_cast<int>(before.size()) / count;
    const PlacementTable table(count, had, std::move(before));
    return PlanPlacement(policy, nodes, &table);
  };
  auto first = plan(preferred, 1, std::move(firsts));
  if (!first.ok() || copies == 1) return first;
  auto other = plan(rest, copies - 1, std::move(others));
  if (!other.ok()) return other;
  std::vector<NodeId> owners;
  for (int i = 0; i < count; ++i) {
    owners.push_back(first->primary(at(i)));
    owners.insert(owners.end(), other->owners(at(i)).begin(), other->owners(at(i)).end());
  }
  return PlacementTable(count, copies, std::move(owners));
}

}  // namespace

StatusOr<PlacementTable> PlanForLeadPriorities(const PlacementPolicy& policy,
                                               std::vector<PlacementNode> nodes,
                                               const PlacementTable* previous) {
  std::map<ZoneId, uint8_t> zones;
  std::set<uint8_t> priorities;
  for (const PlacementNode& node : nodes) {
    if (node.weight == 0) continue;
    zones[node.zone] = std::max(zones[node.zone], node.lead_priority);
    priorities.insert(node.lead_priority);
  }
  if (priorities.size() <= 1) return PlanPlacement(policy, nodes, previous);
  const ZoneId best =
      std::ranges::max_element(zones, {}, [](const auto& zone) { return zone.second; })->first;
  const auto rest = std::stable_partition(
      nodes.begin(), nodes.end(), [=](const PlacementNode& node) { return node.zone == best; });
  auto planned = std::ssize(zones) > policy.copies
                     ? PlanApart(policy, {nodes.begin(), rest}, {rest, nodes.end()}, previous)
                     : PlanPlacement(policy, nodes, previous);
  if (!planned.ok()) return planned;
  return OrderByLeadPriority(*planned, nodes);
}

std::vector<NodeId> DealToWitnesses(std::span<const PlacementNode> witnesses, int partition_count) {
  std::vector<NodeId> dealt(static_cast<size_t>(partition_count));
  for (size_t i = 0; i < dealt.size(); ++i)
    dealt[i] = witnesses[i * witnesses.size() / dealt.size()].id;
  return dealt;
}

void ReaderPlacement::Update(PlacementPolicy policy, const std::vector<PlacementNode>& readers) {
  if (readers == readers_) return;
  readers_ = readers;
  std::map<ZoneId, std::vector<PlacementNode>> by_zone;
  for (const PlacementNode& reader : readers) by_zone[reader.zone].push_back(reader);
  policy.copies = 1;
  zones_.clear();
  for (const auto& [zone, nodes] : by_zone) {
    auto planned = PlanPlacement(policy, nodes, nullptr);
    if (planned.ok()) zones_.push_back(std::move(planned).value());
  }
}

std::vector<NodeId> ReaderPlacement::Of(PartitionId partition) const {
  std::vector<NodeId> readers;
  readers.reserve(zones_.size());
  for (const PlacementTable& zone : zones_) readers.push_back(zone.primary(partition));
  return readers;
}

}  // namespace torc::cluster
