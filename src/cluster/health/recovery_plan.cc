#include "cluster/health/recovery_plan.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <string>
#include <tuple>

#include "base/hash.h"
#include "cluster/raft/generation.h"

namespace torc::cluster {
namespace {

// Operators on both sides of a network partition may each recover a group. The generation includes
// the chosen node's index in the topology, so the two differ and the lower one yields when the
// network heals.
uint64_t NextGeneration(uint64_t highest, NodeId node, const TopologyState& topology) {
  constexpr uint64_t kPlaces = 64;
  const auto place = std::distance(topology.nodes().begin(), topology.nodes().lower_bound(node));
  return highest + 1 + static_cast<uint64_t>(place) % kPlaces;
}

bool IsPlacedToLead(GroupId group, NodeId node, const ClusterView& view) {
  return group != kTopologyGroup && view.placement() != nullptr &&
         view.placement()->primary(PartitionOfGroup(group)) == node;
}

}  // namespace

std::optional<RecoveryPlan::Step> PlanGroup(GroupId group, const ClusterView& view,
                                            const HealthWatch& health, FailingNodes failing) {
  std::optional<RecoveryPlan::Step> best;
  uint64_t highest = view.LowestGenerationOf(group);
  const auto rank = [&](NodeId node, const UnservedGroup& found) {
    return std::tuple(found.copy != UnservedGroup::Copy::kNone, found.last_term, found.last_index,
                      health.Of(node) < NodeHealth::kFailing, view.topology().Find(node) != nullptr,
                      failing == FailingNodes::kPassedOver && IsPlacedToLead(group, node, view));
  };
  for (const NodeId id : health.live()) {
    const NodeReport* const report = health.ReportOf(id);
    if (report == nullptr) continue;
    const UnservedGroup* const found = FindUnserved(*report, group);
    if (found == nullptr) return std::nullopt;
    highest = std::max(highest, found->generation);
    if (failing == FailingNodes::kPassedOver && IsFailing(report->ailment)) continue;
    if (!best.has_value() || rank(id, *found) > rank(best->node, best->order.from)) {
      best = {id, {.from = *found}};
    }
  }
  if (!best.has_value()) return std::nullopt;
  best->order.generation = NextGeneration(highest, best->node, view.topology());
  return best->order.generation <= kGenerationMax ? best : std::nullopt;
}

RecoveryPlan PlanRecovery(const ClusterView& view, const HealthWatch& health) {
  RecoveryPlan plan;
  for (const auto& [id, node] : view.topology().nodes()) {
    if (health.Of(id) == NodeHealth::kGone) {
      plan.lost.push_back(id);
    } else if (health.ReportOf(id) == nullptr) {
      plan.silent.push_back(id);
    }
  }
  if (!view.topology().founded() || !plan.silent.empty()) return plan;
  plan.is_complete = health.is_steady();
  std::string named;
  const uint32_t partition_count = view.topology().partition_count();
  for (uint32_t i = 0; i <= partition_count; ++i) {
    const GroupId group = i == partition_count ? kTopologyGroup : GroupId(i);
    if (health.Of(group) != GroupHealth::kDown) continue;
    const std::optional<RecoveryPlan::Step> step =
        PlanGroup(group, view, health, FailingNodes::kChosen);
    plan.is_complete &= step.has_value();
    if (!step.has_value()) continue;
    plan.steps.push_back(*step);
    named += std::to_string(step->node.value());
    EncodeRecoveryOrders({step->order}, &named);
  }
  plan.token = HashBytes(named, 0);
  return plan;
}

}  // namespace torc::cluster
