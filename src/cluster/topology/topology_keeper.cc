#include "cluster/topology/topology_keeper.h"

#include <algorithm>

#include "cluster/placement/placement_witnesses.h"
#include "cluster/topology/node_roles.h"
#include "cluster/topology/topology_voters.h"

namespace torc::cluster {
namespace {

using CommandKind = TopologyCommand::Kind;

TopologyCommand About(CommandKind kind, const TopologyNode& node, NodeStatus status) {
  TopologyCommand command;
  command.kind = kind;
  command.nodes = {node};
  command.nodes[0].status = status;
  return command;
}

// Whether a reachable node has this node's address: it has lost its disk, or was replaced.
bool IsReplaced(const TopologyState& topology, const std::set<NodeId>& unreachable,
                const TopologyNode& node) {
  if (node.address.empty() || node.address[0] == ':') return false;  // its host is not known
  return std::ranges::any_of(topology.nodes(), [&](const auto& item) {
    return item.first != node.id && item.second.address == node.address &&
           !unreachable.contains(item.first);
  });
}

}  // namespace

std::vector<TopologyCommand> TopologyKeeper::Decide(const TopologyState& topology,
                                                    const std::set<NodeId>& unreachable,
                                                    const std::set<NodeId>& owners, MonoUs now) {
  std::erase_if(unreachable_since_,
                [&](const auto& item) { return !unreachable.contains(item.first); });
  for (const NodeId id : unreachable) unreachable_since_.emplace(id, now);
  // If half of the nodes are unreachable, this node is more likely the one that is cut off: the
  // timeout then declares nobody dead.
  const auto dead = static_cast<size_t>(std::ranges::count_if(topology.nodes(), [&](auto& item) {
    return item.second.status == NodeStatus::kDead && unreachable.contains(item.first);
  }));
  const bool is_likely_us = (unreachable.size() - dead) * 2 >= topology.nodes().size() - dead;
  std::vector<TopologyCommand> commands;
  size_t declared = 0;
  for (const auto& [id, node] : topology.nodes()) {
    const bool is_leaving =
        node.status == NodeStatus::kDead || node.status == NodeStatus::kDraining;
    if (is_leaving && !owners.contains(id)) {
      commands.push_back(About(CommandKind::kRemove, node, node.status));
      continue;
    }
    if (node.status == NodeStatus::kDead) continue;
    const auto since = unreachable_since_.find(id);
    if (since == unreachable_since_.end()) {
      if (node.status == NodeStatus::kJoining) {
        commands.push_back(About(CommandKind::kSetStatus, node, NodeStatus::kActive));
      }
      continue;
    }
    const bool is_due = now >= since->second + options_.replace_after_us &&
                        !(options_.evicts && IsReplacementFutile(topology, node));
    const bool is_gone = (is_due && !is_likely_us) || IsReplaced(topology, unreachable, node);
    if (!is_gone || declared >= options_.dead_at_once_max) continue;
    ++declared;
    commands.push_back(About(CommandKind::kSetStatus, node, NodeStatus::kDead));
  }
  return commands;
}

bool IsReplacementFutile(const TopologyState& topology, const TopologyNode& node) {
  return topology.copies() == kCopiesBesideWitness && node.status == NodeStatus::kActive &&
         NodeRoles(topology).IsFull(node.id) && VotingNodes(topology).size() <= kSafeVotersMin;
}

std::vector<WantedOwner> WantedTopologyVoters(const TopologyState& topology,
                                              const Membership& present) {
  std::vector<NodeId> voting;
  for (const Member& voter : present.voters) voting.push_back(voter.node);
  std::vector<WantedOwner> wanted;
  for (const NodeId id : ChooseTopologyVoters(topology, voting)) {
    wanted.push_back({id, topology.Find(id)->incarnation});
  }
  return wanted;
}

}  // namespace torc::cluster
