#include "cluster/topology_governor.h"

#include <algorithm>
#include <iterator>
#include <set>

#include "cluster/raft/generation.h"
#include "cluster/topology/drain_guard.h"
#include "cluster/topology/metadata_record.h"
#include "cluster/topology/version_record.h"

namespace torc::cluster {
namespace {

// The wait before a change of voters that was not possible is retried.
constexpr int64_t kVoterStepUs = 50'000;

}  // namespace

void TopologyGovernor::Govern(const std::optional<BootstrapRecord>& record,
                              const std::vector<RecoveryPlan::Step>& ordered,
                              std::vector<TopologyCommand>* proposals) {
  Replica* const replica = groups_->Find(kTopologyGroup);
  if (replica == nullptr || !replica->Established() || !copy_->IsSettled(*replica)) return;
  if (copy_->state().generation() < view_->topology().generation())
    return;  // this replica is about to be retired
  std::vector<TopologyCommand> commands = Decide(*replica, record, proposals);
  if (auto raise = RaiseGenerations(ordered)) commands.push_back(std::move(*raise));
  for (const TopologyCommand& command : commands) {
    if (replica->CanPropose() != Result::kOk) break;
    copy_->Propose(command, replica, turn_->mono(), groups_->output());
  }
  groups_->Flush(replica, turn_->mono());
  proposals->clear();
  if (!copy_->state().founded()) return;
  const auto wanted = WantedTopologyVoters(view_->topology(), replica->membership());
  if (leader_->Approach(replica, wanted, turn_->mono())) turn_->LookAgain(kVoterStepUs);
}

std::optional<TopologyCommand> TopologyGovernor::RaiseGenerations(
    const std::vector<RecoveryPlan::Step>& ordered) const {
  const TopologyState& topology = copy_->state();
  std::vector<uint64_t> generations = topology.PartitionGenerations();
  bool is_raised = false;
  const auto raise = [&](GroupId group, uint64_t generation) {
    if (generation == 0) return;
    generations.resize(topology.partition_count());
    is_raised |= generation > generations[group.value()];
    generations[group.value()] = std::max(generations[group.value()], generation);
  };
  for (uint32_t i = 0; i < topology.partition_count(); ++i) {
    const auto announced = gossip_->board().Of(PartitionOfGroup(GroupId(i)));
    if (announced.has_value()) raise(GroupId(i), GenerationOf(announced->term));
  }
  for (const RecoveryPlan::Step& step : ordered) {
    if (step.waits_for_topology) raise(step.order.from.group, step.order.generation);
  }
  if (!is_raised) return std::nullopt;
  return TopologyState::SetPartitionGenerations(generations);
}

std::vector<TopologyCommand> TopologyGovernor::Decide(const Replica& replica,
                                                      const std::optional<BootstrapRecord>& record,
                                                      std::vector<TopologyCommand>* proposals) {
  if (!copy_->state().founded()) {
    return record.has_value() ? std::vector{record->command} : std::vector<TopologyCommand>();
  }
  // A node that gossip has never heard of counts as dead: it may have gone while the whole cluster
  // was down. So does a node whose disk takes no writes.
  std::set<NodeId> unreachable;
  // Nodes that must not be removed yet. A draining node requests its own removal; a dead node stays
  // while the placement still names it.
  std::set<NodeId> owners;
  for (const auto& [id, known] : view_->topology().nodes()) {
    const NodeHealth health = health_->Of(id);
    if (health >= NodeHealth::kFailing) unreachable.insert(id);
    // A dead node also stays while a group may need it back, or while its disk awaits repair.
    const bool stays = known.status == NodeStatus::kDead &&
                       (health == NodeHealth::kFailing || health_->MayBeVoter(id));
    if (known.status == NodeStatus::kDraining || stays) owners.insert(id);
  }
  for (const Member& voter : replica.membership().voters) owners.insert(voter.node);
  const PlacementTable* const table = view_->placement();
  for (int i = 0; table != nullptr && i < table->partition_count(); ++i) {
    const auto of_partition = table->owners(PartitionId(static_cast<uint16_t>(i)));
    owners.insert(of_partition.begin(), of_partition.end());
  }
  if (table != nullptr) owners.insert(table->witnesses().begin(), table->witnesses().end());
  keeper_.set_options(health_->condition().keeper);
  std::vector<TopologyCommand> commands =
      keeper_.Decide(view_->topology(), unreachable, owners, turn_->mono());
  std::ranges::move(ForgetWordsOfGone(view_->topology()), std::back_inserter(commands));
  if (auto raise = RaiseVersion(view_->topology())) commands.push_back(*std::move(raise));
  for (TopologyCommand& command : GuardDrains(view_->topology(), unreachable)) {
    if (!command.nodes.empty()) {
      turn_->Complain("the drain of the node at " + command.nodes[0].address +
                      " is cancelled, because fewer nodes than cluster-copies would remain");
    }
    commands.push_back(std::move(command));
  }
  // Of two proposals for the next version of a metadata record, only one is accepted.
  std::set<std::string> named;
  for (TopologyCommand& proposal : *proposals) {
    if (!IsNews(view_->topology(), proposal) ||
        (!proposal.name.empty() && !named.insert(proposal.name).second)) {
      continue;
    }
    if (auto change = GuardChangeFor(view_->topology(), proposal))
      commands.push_back(std::move(*change));
    commands.push_back(std::move(proposal));
  }
  // The placement changes only when no other command is pending: a joining node is active shortly.
  if (!commands.empty() || placed_ == view_->topology().epoch()) return commands;
  const auto placement = NextPlacement(PolicyOf(view_->topology()), view_->topology());
  if (placement.has_value()) {
    commands.push_back(*placement);
  } else {
    placed_ = view_->topology().epoch();
  }
  return commands;
}

}  // namespace torc::cluster
