#include "cluster/placement/placement_of_topology.h"

#include <algorithm>
#include <map>
#include <string_view>

#include "base/bytes.h"
#include "base/hash.h"
#include "base/text.h"
#include "cluster/placement/placement_codec.h"
#include "cluster/placement/placement_sites.h"
#include "cluster/placement/placement_witnesses.h"
#include "cluster/topology/node_metadata.h"

namespace torc::cluster {
namespace {

constexpr std::string_view kReaderPrefix = "reads-witnesses/";
constexpr const char* kBalancedPolicy = "balanced";

bool HaveWitnesses(const TopologyState& topology, const PlacementTable* present) {
  if (topology.copies() != kCopiesBesideWitness) return false;
  if (present != nullptr && !present->witnesses().empty()) return true;
  return std::ranges::all_of(topology.nodes(), [&](const auto& item) {
    return item.second.status == NodeStatus::kDead || IsSaid(topology, ReadsWitnesses(item.first));
  });
}

// Weights nodes by their memory, unless an operator has set weights or some node does not report
// its memory. Weights are rounded to eighths of the smallest node, because nominally equal machines
// differ by some megabytes.
void WeighByMemory(const TopologyState& topology, std::vector<PlacementNode>* nodes) {
  constexpr uint64_t kParts = 8;
  constexpr uint64_t kRatioMax = 1000;
  std::map<PlacementNode*, uint64_t> memory;
  uint64_t least = UINT64_MAX;
  for (PlacementNode& node : *nodes) {
    if (node.weight == 0) continue;
    memory[&node] = NodeMetadataOf(topology, node.id).memory_mb;
    least = std::min(least, memory[&node]);
    if (node.weight != 1 || least == 0) return;
  }
  for (const auto& [node, mb] : memory) {
    node->weight =
        static_cast<uint32_t>(std::min((mb * kParts + least / 2) / least, kParts * kRatioMax));
  }
}

// Covers all that NextPlacement depends on.
std::string BalanceMark(const TopologyState& topology, std::string_view table) {
  std::string inputs;
  ByteWriter writer(&inputs);
  writer.Varint(topology.copies());
  writer.U8(HaveWitnesses(topology, nullptr) ? 1 : 0);
  for (const PlacementNode& node : PlacementNodes(topology)) {
    writer.U64(node.id.value());
    writer.Varint(node.zone.value());
    writer.Varint(node.weight);
    if (node.lead_priority != 0) writer.U8(node.lead_priority);
  }
  for (const PlacementNode& node : NodesOfRole(topology, NodeRole::kWitness))
    writer.U64(node.id.value());
  writer.Bytes(table);
  return std::to_string(HashBytes(inputs, 0));
}

}  // namespace

std::vector<PlacementNode> PlacementNodes(const TopologyState& topology, NodeRole role) {
  const NodeRoles roles(topology);
  std::map<std::string_view, uint32_t> zones;
  for (const auto& [id, node] : topology.nodes()) zones[node.zone] = 0;
  uint32_t next = 0;
  for (auto& [name, number] : zones) number = next++;
  std::vector<PlacementNode> nodes;
  for (const auto& [id, node] : topology.nodes()) {
    const bool is_active = node.status == NodeStatus::kActive;
    if (!is_active && node.status != NodeStatus::kDraining) continue;
    nodes.push_back({id, ZoneId(zones[node.zone]),
                     is_active && roles.Of(id) == role ? node.weight : 0,
                     roles.LeadPriorityOf(id)});
  }
  WeighByMemory(topology, &nodes);
  return nodes;
}

std::vector<PlacementNode> NodesOfRole(const TopologyState& topology, NodeRole role) {
  std::vector<PlacementNode> nodes = PlacementNodes(topology, role);
  std::erase_if(nodes, [](const PlacementNode& node) { return node.weight == 0; });
  return nodes;
}

PlacementPolicy PolicyOf(const TopologyState& topology) {
  PlacementPolicy policy;
  policy.partition_count = static_cast<int>(topology.partition_count());
  policy.copies = static_cast<int>(topology.copies());
  policy.salt = topology.cluster_id();
  return policy;
}

TopologyCommand ReadsWitnesses(NodeId id) {
  TopologyCommand command;
  command.kind = TopologyCommand::Kind::kSetPolicy;
  command.name = std::string(kReaderPrefix) + std::to_string(id.value());
  command.bytes = "1";
  return command;
}

bool IsSaid(const TopologyState& topology, const TopologyCommand& policy) {
  return topology.policies().contains(policy.name);
}

std::vector<TopologyCommand> ForgetWordsOfGone(const TopologyState& topology) {
  std::vector<TopologyCommand> commands;
  const auto& policies = topology.policies();
  for (const std::string_view prefix : {NodeMetadata::kPrefix, kReaderPrefix, kUserNotePrefix}) {
    for (auto next = policies.lower_bound(std::string(prefix));
         next != policies.end() && StartsWith(next->first, prefix); ++next) {
      const auto id = ParseUint64(std::string_view(next->first).substr(next->first.find('/') + 1));
      if (topology.Find(NodeId(id.value_or(0))) != nullptr) continue;
      commands.push_back({.kind = TopologyCommand::Kind::kSetPolicy, .name = next->first});
    }
  }
  return commands;
}

std::vector<TopologyCommand> BalanceByLoad(const TopologyState& topology,
                                           const PlacementTable& table) {
  const TopologyCommand placement{.kind = TopologyCommand::Kind::kSetPlacement,
                                  .based_on = topology.epoch(),
                                  .bytes = EncodePlacement(table)};
  TopologyCommand mark = EndBalanceByLoad();
  mark.bytes = BalanceMark(topology, placement.bytes);
  return {mark, placement};
}

bool IsBalancedByLoad(const TopologyState& topology) {
  const auto mark = topology.policies().find(kBalancedPolicy);
  return mark != topology.policies().end() &&
         mark->second == BalanceMark(topology, topology.placement());
}

TopologyCommand EndBalanceByLoad() {
  return {.kind = TopologyCommand::Kind::kSetPolicy, .name = kBalancedPolicy};
}

std::optional<TopologyCommand> NextPlacement(const PlacementPolicy& policy,
                                             const TopologyState& topology) {
  if (IsBalancedByLoad(topology)) return std::nullopt;
  const std::vector<PlacementNode> nodes = PlacementNodes(topology);
  const std::optional<PlacementTable> present = DecodePlacement(topology.placement());
  const bool has_previous =
      present.has_value() && present->partition_count() == policy.partition_count;
  const PlacementTable* const previous = has_previous ? &*present : nullptr;
  StatusOr<PlacementTable> planned = PlanForLeadPriorities(policy, nodes, previous);
  if (!planned.ok()) return std::nullopt;
  if (HaveWitnesses(topology, previous)) {
    const std::vector<PlacementNode> witnesses = NodesOfRole(topology, NodeRole::kWitness);
    const bool takes_any = witnesses.empty() || planned->copies() < kCopiesBesideWitness;
    planned->set_witnesses(takes_any ? PlanWitnesses(nodes, *planned, previous)
                                     : DealToWitnesses(witnesses, policy.partition_count));
  }
  TopologyCommand command;
  command.kind = TopologyCommand::Kind::kSetPlacement;
  command.bytes = EncodePlacement(*planned);
  command.based_on = topology.epoch();
  if (command.bytes == topology.placement()) return std::nullopt;
  return command;
}

std::vector<WantedOwner> WantedOwners(const PlacementTable& table, PartitionId partition,
                                      const TopologyState& topology) {
  std::vector<WantedOwner> wanted;
  for (const NodeId id : table.owners(partition)) {
    const TopologyNode* node = topology.Find(id);
    if (node != nullptr) wanted.push_back({id, node->incarnation});
  }
  const std::optional<NodeId> witness = table.witness(partition);
  const TopologyNode* node = witness.has_value() ? topology.Find(*witness) : nullptr;
  if (node != nullptr) wanted.push_back({*witness, node->incarnation, true});
  return wanted;
}

std::vector<NodeId> GoneVoters(const Membership& present, const TopologyState& topology) {
  std::vector<NodeId> gone;
  if (!topology.founded()) return gone;
  for (const Member& voter : present.voters) {
    const TopologyNode* node = topology.Find(voter.node);
    const bool is_gone = node == nullptr || node->status == NodeStatus::kDead ||
                         node->incarnation > voter.incarnation;
    if (is_gone) gone.push_back(voter.node);
  }
  return gone;
}

}  // namespace torc::cluster
