#include "sim/driver/cluster_truth.h"

#include <algorithm>
#include <vector>

#include "absl/strings/str_cat.h"
#include "sim/driver/driver_process.h"

namespace torc::cluster::sim {
namespace {

using Nodes = std::vector<const Node*>;

std::string UnsettledNode(const Node& node, const Nodes& members, const TopologyState& topology) {
  const TopologyNode* const known = topology.Find(node.id());
  if (known == nullptr || known->status != NodeStatus::kActive) return "is not active";
  if (known->incarnation != node.groups().incarnation()) return "is known by a former incarnation";
  if (!(node.topology() == topology)) return "has another topology";
  const MemberTable& table = node.gossip().members();
  const auto is_alive = [&](const Node* other) {
    const int place = table.Find(other->id());
    return place != MemberTable::kNone && table.at(place).record.state == MemberState::kAlive;
  };
  return std::ranges::all_of(members, is_alive) ? "" : "does not know that all others are alive";
}

std::string UnsettledGroup(const DriverWorld& world, GroupId group, const Nodes& members) {
  const std::optional<size_t> machine = LeaderOf(world, group);
  if (!machine.has_value()) return "has no leader";
  const Replica& leader = *ReplicaAt(world, *machine, group);
  const Membership& membership = leader.membership();
  const TopologyState& topology = members[0]->topology();
  const std::vector<WantedOwner> wanted =
      group == kTopologyGroup
          ? WantedTopologyVoters(topology, membership)
          : WantedOwners(*members[0]->view().placement(), PartitionOfGroup(group), topology);
  std::vector<WantedOwner> with_readers = wanted;
  if (group != kTopologyGroup) {
    for (const NodeId id : members[0]->view().ReadersOf(PartitionOfGroup(group)))
      with_readers.push_back({id, topology.Find(id)->incarnation, false, true});
  }
  if (membership.voters.size() != wanted.size() ||
      membership.learners.size() != with_readers.size() - wanted.size() ||
      NextStep(membership, leader.self(), with_readers, {}, topology.epoch()).has_value()) {
    return "has other members than are wanted";
  }
  for (size_t other = 0; other < world.machines.size(); ++other) {
    const Replica* const copy = ReplicaAt(world, other, group);
    if (copy != nullptr && !membership.Contains(copy->self()))
      return "has left a replica behind on " + HostOf(other);
  }
  if (group == kTopologyGroup) return "";
  // Two copies have a witness.
  const auto voter_count =
      static_cast<size_t>(world.options.copies == 2 ? 3 : world.options.copies);
  if (wanted.size() != std::min(voter_count, members.size())) return "is placed on too few nodes";
  if (wanted[0].node != leader.self().node) return "has another leader than is wanted";
  const auto knows_leader = [&](const Node* node) {
    return node->PrimaryOf(PartitionOfGroup(group)) == leader.self().node;
  };
  return std::ranges::all_of(members, knows_leader) ? "" : "has a leader that some do not know";
}

std::string NameOf(const Member& member) {
  return absl::StrCat(absl::Hex(member.node.value() >> 32, absl::kZeroPad8), "/", member.birth);
}

Nodes RunningNodes(const DriverWorld& world) {
  Nodes nodes;
  for (size_t machine = 0; machine < world.machines.size(); ++machine) {
    if (NodeAt(world, machine) != nullptr) nodes.push_back(NodeAt(world, machine));
  }
  return nodes;
}

}  // namespace

std::string Describe(const Replica& replica) {
  const ReplicaState& state = replica.state();
  std::string voters;
  for (const Member& voter : state.membership().voters)
    absl::StrAppend(&voters, " ", NameOf(voter));
  return absl::StrCat(IsWitness(replica) ? "witness " : "copy ", NameOf(state.self), ", role ",
                      static_cast<int>(state.role), ", term ", state.term.value(), ", log ",
                      state.log.base_index().value(), " to ", state.log.last_index().value(),
                      ", committed ", state.committed.value(), ", voters", voters,
                      state.is_dropped ? ", dropped" : "",
                      state.lost_tail.has_value() ? ", lost its tail" : "");
}

std::string DescribeUnsettled(const DriverWorld& world) {
  const Nodes nodes = RunningNodes(world);
  if (nodes.empty() || nodes[0]->view().placement() == nullptr) return "";
  std::string text;
  for (uint16_t partition = 0; partition < world.options.partitions; ++partition) {
    const std::string what = UnsettledGroup(world, GroupId(partition), nodes);
    if (what.empty()) continue;
    absl::StrAppend(&text, "partition ", partition, " ", what, "\n");
    for (size_t machine = 0; machine < world.machines.size(); ++machine) {
      if (const Replica* const replica = ReplicaAt(world, machine, GroupId(partition)))
        absl::StrAppend(&text, "  ", HostOf(machine), ": ", Describe(*replica), "\n");
    }
  }
  return text;
}

const Node* NodeAt(const DriverWorld& world, size_t machine) {
  const DriverProcess* const process = world.machines[machine].process;
  return process == nullptr ? nullptr : &process->node();
}

const Replica* ReplicaAt(const DriverWorld& world, size_t machine, GroupId group) {
  const Node* const node = NodeAt(world, machine);
  return node == nullptr ? nullptr : node->groups().Find(group);
}

std::optional<size_t> LeaderOf(const DriverWorld& world, GroupId group) {
  std::optional<size_t> leader;
  Term term;
  for (size_t machine = 0; machine < world.machines.size(); ++machine) {
    const Replica* const replica = ReplicaAt(world, machine, group);
    if (replica == nullptr || !replica->Established() || IsWitness(*replica)) continue;
    if (replica->term() < term) continue;
    term = replica->term();
    leader = machine;
  }
  return leader;
}

bool AreLeadersKnown(const DriverWorld& world) {
  for (uint16_t partition = 0; partition < world.options.partitions; ++partition) {
    const std::optional<size_t> leader = LeaderOf(world, GroupId(partition));
    if (!leader.has_value()) return false;
    for (size_t machine = 0; machine < world.machines.size(); ++machine) {
      const Node* const node = NodeAt(world, machine);
      if (node != nullptr &&
          node->PrimaryOf(PartitionId(partition)) != NodeAt(world, *leader)->id())
        return false;
    }
  }
  return true;
}

bool DoWitnessesVote(const DriverWorld& world) {
  for (uint16_t partition = 0; partition < world.options.partitions; ++partition) {
    const std::optional<size_t> leader = LeaderOf(world, GroupId(partition));
    if (!leader.has_value()) return false;
    const Membership& members = ReplicaAt(world, *leader, GroupId(partition))->membership();
    if (std::ranges::none_of(members.voters,
                             [&](const Member& it) { return members.IsWitness(it); }))
      return false;
  }
  return true;
}

std::string Unsettled(const DriverWorld& world) {
  const Nodes members = RunningNodes(world);
  const TopologyState& topology = members.at(0)->topology();
  for (size_t machine = 0; machine < world.machines.size(); ++machine) {
    if (NodeAt(world, machine) == nullptr) continue;
    const std::string what = UnsettledNode(*NodeAt(world, machine), members, topology);
    if (!what.empty()) return HostOf(machine) + " " + what;
  }
  const auto lives = [](const auto& node) { return node.second.status != NodeStatus::kDead; };
  if (std::ranges::count_if(topology.nodes(), lives) != std::ssize(members))
    return "the topology has a node that has gone";
  if (NextPlacement(PolicyOf(topology), topology).has_value()) return "the placement is an old one";
  for (uint32_t i = 0; i <= world.options.partitions; ++i) {
    const GroupId group = i < world.options.partitions ? GroupId(i) : kTopologyGroup;
    const std::string what = UnsettledGroup(world, group, members);
    if (!what.empty()) return "group " + std::to_string(group.value()) + " " + what;
  }
  return "";
}

}  // namespace torc::cluster::sim
