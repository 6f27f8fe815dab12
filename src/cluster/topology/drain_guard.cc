#include "cluster/topology/drain_guard.h"

#include <algorithm>
#include <string>
#include <string_view>

#include "base/text.h"
#include "cluster/topology/node_roles.h"

namespace torc::cluster {
namespace {

constexpr std::string_view kGuardedMark = "guarded";
constexpr std::string_view kGuardPrefix = "guarded-drain/";

std::string GuardName(NodeId id) {
  return std::string(kGuardPrefix) + std::to_string(id.value());
}

}  // namespace

void MarkGuarded(TopologyCommand* drain) {
  drain->bytes = kGuardedMark;
}

std::optional<TopologyCommand> GuardChangeFor(const TopologyState& topology,
                                              const TopologyCommand& proposal) {
  if (proposal.kind != TopologyCommand::Kind::kSetStatus || proposal.nodes.empty())
    return std::nullopt;
  const std::string name = GuardName(proposal.nodes[0].id);
  const bool is_guarded = proposal.bytes == kGuardedMark;
  if (!is_guarded && !topology.policies().contains(name)) return std::nullopt;
  return TopologyCommand{
      .kind = TopologyCommand::Kind::kSetPolicy, .name = name, .bytes = is_guarded ? "1" : ""};
}

std::vector<TopologyCommand> GuardDrains(const TopologyState& topology,
                                         const std::set<NodeId>& unreachable) {
  std::vector<TopologyCommand> commands;
  const NodeRoles roles(topology);
  auto staying = std::ranges::count_if(topology.nodes(), [&](const auto& item) {
    const NodeStatus status = item.second.status;
    return roles.IsFull(item.first) &&
           (status == NodeStatus::kActive || status == NodeStatus::kJoining);
  });
  const auto& policies = topology.policies();
  for (const auto& [id, node] : topology.nodes()) {
    if (staying >= topology.copies()) break;
    if (node.status != NodeStatus::kDraining || unreachable.contains(id)) continue;
    if (!policies.contains(GuardName(id)) || !roles.IsFull(id)) continue;
    commands.push_back({.kind = TopologyCommand::Kind::kSetStatus, .nodes = {node}});
    commands.back().nodes[0].status = NodeStatus::kActive;
    ++staying;
  }
  for (auto next = policies.lower_bound(std::string(kGuardPrefix));
       next != policies.end() && StartsWith(next->first, kGuardPrefix); ++next) {
    const auto id = ParseUint64(std::string_view(next->first).substr(kGuardPrefix.size()));
    const TopologyNode* const node = topology.Find(NodeId(id.value_or(0)));
    if (node != nullptr && node->status == NodeStatus::kDraining) continue;
    commands.push_back({.kind = TopologyCommand::Kind::kSetPolicy, .name = next->first});
  }
  return commands;
}

}  // namespace torc::cluster
