// Node: health reports, and recovery of groups that have lost their quorum (recovery_plan.h).

#include <algorithm>
#include <map>

#include "cluster/node.h"
#include "cluster/raft/generation.h"

namespace torc::cluster {
namespace {

// How long recovery orders are repeated while their groups stay down.
constexpr int64_t kOrderUs = 10'000'000;

}  // namespace

void Node::LookAtHealth() {
  health_at_ = turn_.mono() + HealthWatch::kLookUs;
  // Looks share their wake-up with gossip's probes.
  if (probe_at_ > turn_.mono() + HealthWatch::kLookUs / 10)
    health_at_ = std::min(health_at_, probe_at_);
  const bool is_calm = health_.IsCalm(turn_.mono());
  if (!is_calm) RetireSuperseded();
  const bool was_suspended = healing_.WasSuspended(turn_.mono());
  if (was_suspended) health_.Wake();
  const bool has_no_topology = health_.UnservedUs(kTopologyGroup, turn_.mono()) > 0;
  const HealthWatch::Known known{follower_.IsBehind(),
                                 has_no_topology ? NewestTopology().epoch() : epoch()};
  health_.Look(known, turn_.mono());
  if (!groups_sleep()) health_.Stir();
  leader_.NoticeFaulty();
  if (const std::optional<NodeId> primary =
          is_calm ? std::nullopt : health_.TakeUnannounced(turn_.mono())) {
    Feed(GossipMeet{AddressOf(*primary).value_or(NodeAddress())});
  }
  std::erase_if(ordered_, [&](const RecoveryPlan::Step& step) {
    return turn_.mono() >= ordered_until_ ||
           health_.Of(step.order.from.group) != GroupHealth::kDown;
  });
  healing_.Look(was_suspended, turn_.mono());
  if (groups_.is_fenced()) groups_at_ = std::min(groups_at_, turn_.mono() + GroupTable::kTickUs);
  groups_.SetFenced(healing_.is_fenced(), turn_.mono());
  for (const auto& [to, message] : health_.DueReports(turn_.mono())) {
    std::string payload;
    EncodeReport(message, &payload);
    turn_.SendTo(to, std::move(payload));
  }
  if (ordered_.empty()) {
    ordered_ = healing_.Plan(turn_.mono());
    if (!ordered_.empty() && !health_.ConfirmReports(turn_.mono())) ordered_.clear();
    ordered_until_ = turn_.mono() + kOrderUs;
    if (!ordered_.empty()) {
      turn_.output().complaints.push_back(HealingText(ordered_));
      turn_.Hurry();
    }
  }
  std::map<NodeId, std::vector<RecoveryOrder>> orders;
  for (const RecoveryPlan::Step& step : ordered_) {
    const bool is_recorded =
        groups_.LowestGenerationOf(step.order.from.group) >= step.order.generation;
    if (is_recorded || !step.waits_for_topology) orders[step.node].push_back(step.order);
  }
  for (const auto& [to, of_node] : orders) {
    if (to == id()) Obey(of_node);
    std::string payload;
    EncodeRecoveryOrders(of_node, &payload);
    turn_.SendTo(to, std::move(payload));
  }
}

void Node::OnReport(NodeId from, const NodeAddress& source, ReportMessage message) {
  const auto acknowledgement = health_.reports().Receive(from, std::move(message), turn_.mono());
  if (!acknowledgement.has_value()) return;
  std::string payload;
  EncodeReport(*acknowledgement, &payload);
  turn_.Send(from, source, std::move(payload));
}

TopologyState Node::NewestTopology() const {
  const Replica* const replica = groups_.Find(kTopologyGroup);
  if (replica == nullptr) return topology();
  TopologyState own = copy_.StateAtEnd(*replica);
  return own.epoch() > epoch() ? std::move(own) : TopologyState(topology());
}

void Node::Recover(const RecoveryPlan& plan, GossipNow now) {
  turn_.set_now(now);
  ordered_ = plan.steps;
  ordered_until_ = now.mono + kOrderUs;
  health_at_ = now.mono;
  for (const NodeId lost : plan.lost) {
    TopologyCommand command{.kind = TopologyCommand::Kind::kSetStatus};
    command.nodes = {*topology().Find(lost)};
    command.nodes[0].status = NodeStatus::kDead;
    Request(command, now);
  }
}

// An order is valid only for the copy that it was planned with, and only while the group is down.
void Node::Obey(const std::vector<RecoveryOrder>& orders) {
  for (const RecoveryOrder& order : orders) {
    const GroupId group = order.from.group;
    const UnservedGroup* const found = FindUnserved(health_.reports().own(), group);
    if (found == nullptr || *found != order.from) continue;
    const Term term = FirstTermOf(order.generation);
    Replica* replica = groups_.Find(group);
    if (replica != nullptr && (replica->term() >= term || replica->Established())) continue;
    // If it has just stepped down, copies may still answer under its lease. The order is repeated.
    const bool lacks_leader = replica != nullptr && !replica->primary().has_value();
    if (lacks_leader && group != kTopologyGroup && replica->PromiseHolds(turn_.mono())) continue;
    if (replica == nullptr || !HasCopy(*replica) || order.drops_copy) {
      DrainGroups();
      replica = groups_.Bear(group, FirstVersionOf(term), turn_.mono());
      // The topology's state is written after the replica is created, when the order is repeated.
      if (replica == nullptr || group == kTopologyGroup) continue;
    }
    if (group != kTopologyGroup) {
      replica->ContinueAlone(term, Replica::Log::kKept, turn_.mono(), groups_.output());
      ++(BeginsEmpty(order) ? recovered_.empty : recovered_.from_copy);
      continue;
    }
    DrainGroups();
    if (copy_is_written_) continue;
    TopologyState continued = NewestTopology();
    continued.BeginGeneration(order.generation);
    copy_.ReplaceCheckpoint(continued.Encode());
    replica->ContinueAlone(term, Replica::Log::kReplaced, turn_.mono(), groups_.output());
    DrainGroups();
  }
  // The order may have waited through a stall, and its generation have been replaced meanwhile.
  groups_.SetFenced(groups_.is_fenced(), turn_.mono());
}

// Retires replicas whose group was recovered without them: they could otherwise elect a leader of
// their own.
void Node::RetireSuperseded() {
  std::vector<GroupId> superseded;
  for (const auto& [group, replica] : groups_.replicas()) {
    uint64_t generation = 0;
    if (group == kTopologyGroup) {
      generation = topology().generation();
    } else if (const auto announced = gossip_.board().Of(PartitionOfGroup(group))) {
      generation = GenerationOf(announced->term);
    }
    if (IsSuperseded(*replica, generation)) superseded.push_back(group);
  }
  if (superseded.empty()) return;
  DrainGroups();
  for (const GroupId group : superseded) Retire(group);
  turn_.Complain(
      "some partitions were recovered without this node while it was away: it drops its copies of "
      "them, and fetches the current data");
}

}  // namespace torc::cluster
