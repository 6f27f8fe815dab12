#include "sim/whole_truth.h"

#include <algorithm>

#include "cluster/placement/placement_codec.h"
#include "cluster/placement/placement_of_topology.h"

namespace torc::cluster::sim {
namespace {

PartitionId PartitionOf(uint32_t group) {
  return PartitionId(static_cast<uint16_t>(group));
}

}  // namespace

const TopologyState* WholeTruth::Topology() const {
  const TopologyState* newest = nullptr;
  for (const auto& other : *nodes_) {
    if (other->machine() == nullptr || !other->machine()->founded()) continue;
    const TopologyState& state = other->machine()->topology();
    if (newest == nullptr || state.epoch() > newest->epoch()) newest = &state;
  }
  return newest;
}

const SimNode* WholeTruth::PrimaryOf(uint32_t group) const {
  const SimNode* primary = nullptr;
  Term term;
  for (const auto& other : *nodes_) {
    const Replica* replica = other->Find(group);
    const bool leads = replica != nullptr && replica->Established() && !IsWitness(*replica);
    if (!leads || replica->term() < term) continue;
    term = replica->term();
    primary = other.get();
  }
  return primary;
}

const PlacementTable& WholeTruth::Decoded(std::string_view placement) const {
  if (!table_.has_value() || placement != table_bytes_) {
    table_ = DecodePlacement(placement);
    table_bytes_ = placement;
  }
  return table_.value();
}

std::vector<WantedOwner> WholeTruth::Wanted(uint32_t group) const {
  const TopologyState* truth = Topology();
  if (truth == nullptr) return {};
  if (world_->IdOf(group) != kTopologyGroup) {
    return WantedOwners(Decoded(truth->placement()), PartitionOf(group), *truth);
  }
  const SimNode* primary = PrimaryOf(group);
  if (primary == nullptr) return {};
  return WantedTopologyVoters(*truth, primary->Find(group)->membership());
}

std::string WholeTruth::Unsettled(const std::vector<uint32_t>& members) const {
  const TopologyState* truth = Topology();
  if (truth == nullptr) return "no cluster was founded";
  if (truth->nodes().size() != members.size()) {
    std::string text = "the topology of epoch " + std::to_string(truth->epoch().value()) + " has";
    for (const auto& [id, known] : truth->nodes()) {
      text += " " + std::to_string(IndexOf(id)) + "." + std::to_string(known.incarnation.value()) +
              " (status " + std::to_string(static_cast<int>(known.status)) + ")";
    }
    return text + " instead of " + std::to_string(members.size()) + " nodes";
  }
  if (NextPlacement(PolicyOf(*truth), *truth).has_value()) return "the placement is an old one";
  for (uint32_t group = 0; group < world_->options.groups; ++group) {
    const std::string unsettled = UnsettledGroup(group);
    if (!unsettled.empty()) return unsettled;
  }
  for (const uint32_t member : members) {
    const std::string unsettled = UnsettledNode(member, members);
    if (!unsettled.empty()) return "node " + std::to_string(member) + ": " + unsettled;
  }
  return "";
}

// The members of a group are who is wanted, its primary is the first of them, and nobody else has a
// replica of it.
std::string WholeTruth::UnsettledGroup(uint32_t group) const {
  const std::string name = "group " + std::to_string(group);
  const bool is_topology = world_->IdOf(group) == kTopologyGroup;
  const std::vector<WantedOwner> wanted = Wanted(group);
  const size_t members = world_->options.copies + (world_->options.has_witness ? 1 : 0);
  const size_t copies = std::min<size_t>(members, Topology()->nodes().size());
  if (!is_topology && wanted.size() != copies) return name + " is placed on too few nodes";
  const SimNode* primary = PrimaryOf(group);
  if (primary == nullptr) return name + " has no primary";
  const Replica& replica = *primary->Find(group);
  const Membership& membership = replica.membership();
  if (membership.voters.size() != wanted.size() || !membership.learners.empty()) {
    return name + " has other members than are wanted";
  }
  if (NextStep(membership, replica.self(), wanted, {}, Topology()->epoch()).has_value()) {
    return name + " has not arrived where it is wanted";
  }
  if (!is_topology && wanted.front().node != primary->id()) {
    return name + " has another primary than is wanted";
  }
  for (const auto& other : *nodes_) {
    const Replica* copy = other->Find(group);
    if (copy != nullptr && !membership.Contains(copy->self())) {
      return name + " has left a replica behind on node " + std::to_string(other->index());
    }
  }
  return "";
}

std::string WholeTruth::UnsettledNode(uint32_t index, const std::vector<uint32_t>& members) const {
  const TopologyNode* known = Topology()->Find(node(index).id());
  if (known == nullptr) return "not in the topology";
  if (known->status != NodeStatus::kActive) return "not active";
  if (known->incarnation != node(index).incarnation()) return "known by a former life";
  const Node& machine = *node(index).machine();
  if (machine.epoch() != Topology()->epoch()) return "behind the topology";
  if (!(machine.topology() == *Topology())) return "has another topology of the same epoch";
  for (const uint32_t other : members) {
    const MemberTable& table = machine.gossip().members();
    const int place = table.Find(node(other).id());
    const bool is_alive =
        place != MemberTable::kNone && table.at(place).record.state == MemberState::kAlive;
    if (!is_alive) return "does not know that node " + std::to_string(other) + " is alive";
  }
  for (uint32_t group = 0; group < world_->options.data_groups(); ++group) {
    if (machine.PrimaryOf(PartitionOf(group)) != Wanted(group).front().node) {
      return "does not know who leads group " + std::to_string(group);
    }
  }
  return "";
}

std::string WholeTruth::DescribeGossip() const {
  std::string text;
  for (const auto& other : *nodes_) {
    if (other->machine() == nullptr) continue;
    const Node& machine = *other->machine();
    text += "\n  gossip of node " + std::to_string(other->index()) + ", epoch " +
            std::to_string(machine.epoch().value()) + ":";
    for (const GossipMember& member : machine.gossip().members().all()) {
      text += " " + std::to_string(IndexOf(member.record.id)) + "." +
              std::to_string(member.record.incarnation.value()) + "." +
              std::to_string(member.record.version) + " " +
              std::to_string(static_cast<int>(member.record.state));
    }
  }
  return text;
}

void WholeTruth::AskToDrain(uint32_t index) {
  SimNode& asked = *(*nodes_)[world_->rng.Below(nodes_->size())];
  if (asked.machine() == nullptr || asked.paused()) return;
  const TopologyNode* known = asked.machine()->topology().Find(node(index).id());
  const bool is_in = known != nullptr && (known->status == NodeStatus::kActive ||
                                          known->status == NodeStatus::kJoining);
  if (!is_in) return;
  TopologyCommand proposal;
  proposal.kind = TopologyCommand::Kind::kSetStatus;
  proposal.nodes = {*known};
  proposal.nodes[0].status = NodeStatus::kDraining;
  asked.Ask(proposal);
}

}  // namespace torc::cluster::sim
