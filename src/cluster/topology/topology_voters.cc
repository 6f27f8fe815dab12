#include "cluster/topology/topology_voters.h"

#include <algorithm>
#include <map>
#include <tuple>

#include "cluster/topology/node_roles.h"

namespace torc::cluster {

std::vector<NodeId> VotingNodes(const TopologyState& topology) {
  const NodeRoles roles(topology);
  std::vector<NodeId> voting;
  for (const auto& [id, node] : topology.nodes()) {
    if (node.status != NodeStatus::kDead && roles.Of(id) != NodeRole::kReader) voting.push_back(id);
  }
  return voting;
}

size_t TopologyVoterCount(size_t usable_nodes) {
  if (usable_nodes < 3) return std::min<size_t>(usable_nodes, 1);
  if (usable_nodes < 5) return 3;
  return usable_nodes < 50 ? 5 : 7;
}

std::vector<NodeId> ChooseTopologyVoters(const TopologyState& topology,
                                         std::span<const NodeId> present) {
  std::vector<const TopologyNode*> usable;
  const NodeRoles roles(topology);
  for (const auto& [id, node] : topology.nodes()) {
    const bool is_leaving =
        node.status == NodeStatus::kDead || node.status == NodeStatus::kDraining;
    if (!is_leaving && roles.Of(id) != NodeRole::kReader) usable.push_back(&node);
  }
  std::map<std::string, size_t> chosen_in_zone;
  std::vector<NodeId> chosen;
  for (size_t left = TopologyVoterCount(usable.size()); left > 0; --left) {
    // The emptiest zone first; within it whoever votes already; then the lowest id.
    const auto rank = [&](const TopologyNode* node) {
      const bool votes = std::find(present.begin(), present.end(), node->id) != present.end();
      return std::tuple(chosen_in_zone[node->zone], !votes, node->id);
    };
    const auto best = std::min_element(
        usable.begin(), usable.end(),
        [&](const TopologyNode* a, const TopologyNode* b) { return rank(a) < rank(b); });
    ++chosen_in_zone[(*best)->zone];
    chosen.push_back((*best)->id);
    usable.erase(best);
  }
  // With three zones or more, none may have a majority. Those chosen last are from the fullest.
  while (chosen_in_zone.size() >= 3 && chosen.size() > 3) {
    const size_t fullest = chosen_in_zone[topology.Find(chosen.back())->zone];
    if (2 * fullest < chosen.size()) break;
    for (int i = 0; i < 2; ++i) {
      --chosen_in_zone[topology.Find(chosen.back())->zone];
      chosen.pop_back();
    }
  }
  std::sort(chosen.begin(), chosen.end());
  return chosen;
}

}  // namespace torc::cluster
