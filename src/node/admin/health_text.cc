#include "node/admin/health_text.h"

#include <algorithm>
#include <utility>

#include "base/key_slot.h"
#include "base/log.h"
#include "base/text.h"
#include "cluster/topology/topology_voters.h"
#include "node/admin/drain_check.h"
#include "node/driver_bug.h"
#include "node/shared/cluster_map.h"

namespace torc::cluster {
namespace {

using Finding = ClusterHealth::Finding;

std::string HostAndPort(const Node& node, NodeId id) {
  const NodeAddress address = node.AddressOf(id).value_or(NodeAddress());
  return address.host + ":" + std::to_string(address.port != 0 ? address.port : address.tls_port);
}

std::string NodeLabels(const Node& node, const std::vector<NodeId>& ids) {
  std::string text;
  for (const NodeId id : ids) text += (text.empty() ? "" : ", ") + NodeLabel(node, id);
  return text;
}

std::string_view StateName(GroupHealth health) {
  return ClusterHealth::kPartitionStates[static_cast<size_t>(health)];
}

const char* RemedyForGone(const Node& node, const TopologyNode& member) {
  if (member.status == NodeStatus::kDead) {
    return "Bring it back if you can: it stays listed while partitions count on its copies";
  }
  if (node.health().condition().keeper.evicts && IsReplacementFutile(node.topology(), member)) {
    return "Start it, or add a node. Its copies are not rebuilt on two nodes: that would evict "
           "keys, and each of the two would still need the other";
  }
  return "Start it, or repair the network. After cluster-replace-after its copies are rebuilt on "
         "other nodes";
}

// A node without a disk restarts under a new id, and its old one is a member until its copies are rebuilt.
bool HasSuccessor(const Node& node, NodeId gone) {
  return std::ranges::any_of(node.topology().nodes(), [&](const auto& other) {
    return node.health().Of(other.first) != NodeHealth::kGone && node.AddressOf(gone).has_value() &&
           HostAndPort(node, other.first) == HostAndPort(node, gone);
  });
}

void AddNode(const Node& node, const TopologyNode& member, ClusterHealth* health) {
  const auto judged = static_cast<size_t>(node.health().Of(member.id));
  const std::string_view state = ClusterHealth::kNodeStates[judged];
  ++health->node_counts[judged];
  health->nodes.push_back({NameOf(member.id), HostAndPort(node, member.id), state});
  const auto add = [&](std::string_view as, const char* cause, const char* remedy) {
    health->findings.push_back({as, "node " + NodeLabel(node, member.id) + " " + cause, remedy});
  };
  const NodeReport* const report = node.health().ReportOf(member.id);
  if (node.health().Of(member.id) == NodeHealth::kGone) {
    if (HasSuccessor(node, member.id)) {
      return add(state, "is gone: it has restarted without its data, under a new id",
                 "The old id stays listed until its copies are rebuilt");
    }
    return add(state, "is gone: it does not answer", RemedyForGone(node, member));
  }
  if (report == nullptr) return;
  if (!report->faulty.empty()) {
    add("at_risk", "has damaged copies: it cannot read some keys, or they differ from the others'",
        "Its log names them; check its disk and memory. They are rebuilt where a sound copy "
        "exists. "
        "Where none does, delete the keys or set tier-skip-damaged-keys; if the partition is down, "
        "see CLUSTER RECOVER");
  }
  if ((report->store_troubles & kTierTakesNoKeys) != 0) {
    add("failing", "has a disk tier that takes no more keys",
        "Its log has the cause: make room in its tier-dir, or restart it if a file is damaged");
  }
  if ((report->store_troubles & kIndexBuildStalls) != 0) {
    add("failing", "makes no progress with building an index, so queries on that fail",
        "Its log names the index. Raise its maxmemory, or drop the index");
  }
  if (report->ailment == Ailment::kSlowDisk) {
    add(state, "has a slow disk, and lets others lead its partitions",
        "Find what else uses the disk, or replace it");
  } else if (report->ailment == Ailment::kCutLink) {
    add(state, "cannot connect to a node that others reach, and lets others lead its partitions",
        "Repair the network between the two; its log says which does not answer");
  } else if (report->ailment == Ailment::kFullDisk) {
    add(state, "has a full disk, and keeps no writes",
        "Make room in its dir. After cluster-replace-after its copies are rebuilt on other "
        "nodes");
  } else if (report->ailment == Ailment::kFailedDisk) {
    add(state, "has a disk that fails, and keeps no writes",
        "Repair the disk and restart the node. After cluster-replace-after its copies are rebuilt "
        "on other nodes");
  } else if (report->is_damaged) {
    add("catching_up", "has lost a part of its log, and waits to get it from the others",
        "Keep all other nodes running until it has");
  } else if (!report->is_whole) {
    add("catching_up", "is getting its copies", "Stop no other node until it has them");
  }
}

std::string RemedyForRisk(const TopologyState& topology) {
  const size_t members = VotingNodes(topology).size();
  if (members < topology.copies()) {
    return Format("cluster-copies is %u, and the cluster has %zu: add nodes", topology.copies(),
                  members);
  }
  if (members < kSafeVotersMin && topology.copies() > 1) {
    return "Two nodes have no witness, so the loss of either stops all keys: add nodes";
  }
  return "Stop no node until they are safe. The cluster makes the copies by itself, where there "
         "are nodes for them";
}

void AddPartitions(const Node& node, const ClusterMap& cluster_map, ClusterHealth* health) {
  const auto count = static_cast<int>(node.topology().partition_count());
  for (int i = 0; i < count; ++i) {
    const auto place = static_cast<size_t>(i);
    const uint16_t primary =
        place < cluster_map.primaries.size() ? cluster_map.primaries[place] : ClusterMap::kNobody;
    const bool is_routed = primary != ClusterMap::kNobody && !cluster_map.nodes[primary].failed;
    const GroupHealth judged =
        is_routed ? node.health().Of(GroupId(static_cast<uint32_t>(i))) : GroupHealth::kDown;
    ++health->partition_counts[static_cast<size_t>(judged)];
    health->leads_all =
        count == 1 && judged != GroupHealth::kDown && cluster_map.nodes[primary].myself;
    if (judged != GroupHealth::kDown) continue;
    const SlotRun slots = SlotsOf(PartitionId(static_cast<uint16_t>(i)), count);
    health->slots_down += static_cast<size_t>(slots.end - slots.first);
  }
  const auto [safe, at_risk, down] = health->partition_counts;
  const GroupHealth of_topology = node.health().Of(kTopologyGroup);
  const bool is_safe = at_risk == 0 && of_topology == GroupHealth::kSafe;
  health->state = StateName(down > 0  ? GroupHealth::kDown
                            : is_safe ? GroupHealth::kSafe
                                      : GroupHealth::kAtRisk);
  constexpr const char* kBringBack =
      "Bring the missing nodes back. If they are lost for good, CLUSTER RECOVER continues from the "
      "copies that are left";
  if (node.groups().is_fenced()) {
    health->findings.push_back(
        {StateName(GroupHealth::kDown),
         "this node is out of touch with the topology's majority, which may go on without it "
         "(cluster-on-quorum-loss), so it leads no partition",
         kBringBack});
  }
  if (down > 0) {
    health->findings.push_back(
        {StateName(GroupHealth::kDown),
         Format("%zu of %d partitions have no leader with a quorum, so %zu slots are not served",
                down, count, health->slots_down),
         kBringBack});
  }
  if (of_topology == GroupHealth::kDown) {
    health->findings.push_back(
        {StateName(GroupHealth::kDown),
         "the topology has no quorum, so no node can join or be replaced, and no user be changed",
         kBringBack});
  }
  if (is_safe || (at_risk == 0 && of_topology == GroupHealth::kDown)) return;
  health->findings.push_back(
      {StateName(GroupHealth::kAtRisk),
       at_risk == 0 ? "the topology lacks a voter"
                    : Format("%zu of %d partitions lack a copy or a voter", at_risk, count),
       RemedyForRisk(node.topology())});
}

std::string UnreadyText(const HealthWatch& health) {
  switch (health.unready()) {
    case HealthWatch::Unready::kNone:
      return "";
    case HealthWatch::Unready::kNoCluster:
      return "This node has not found its cluster yet.";
    case HealthWatch::Unready::kNotPlaced:
      return "The cluster has not given this node its share of the partitions.";
    case HealthWatch::Unready::kFilling:
      return Format("This node is catching up: %zu of its copies are not whole.", health.lacking());
    case HealthWatch::Unready::kFailing:
      break;
  }
  return "This node's disk takes no writes.";
}

std::string IndispensableText(const HealthWatch& health) {
  switch (health.indispensable()) {
    case HealthWatch::Indispensable::kNo:
      return "";
    case HealthWatch::Indispensable::kHoldsDown:
      return "This node has copies of partitions that are down.";
    case HealthWatch::Indispensable::kMakesQuorum:
      return "Some partitions lack a copy, and would be down without this node.";
    case HealthWatch::Indispensable::kOtherFilling:
      break;
  }
  return "Another node is still catching up.";
}

std::string StepText(const Node& node, const RecoveryPlan::Step& step) {
  const UnservedGroup& from = step.order.from;
  const std::string label = NodeLabel(node, step.node);
  const auto index = static_cast<unsigned long long>(from.last_index.value());
  if (from.group == kTopologyGroup) {
    return Format("topology: continues from epoch %llu of %s\n", index, label.c_str());
  }
  const SlotRun slots =
      SlotsOf(PartitionOfGroup(from.group), static_cast<int>(node.topology().partition_count()));
  const std::string name =
      Format("partition %u (slots %d-%d): ", from.group.value(), slots.first, slots.end - 1);
  if (from.copy == UnservedGroup::Copy::kNone) return name + "NO COPY IS LEFT: begins empty\n";
  const bool is_failing = node.health().Of(step.node) == NodeHealth::kFailing;
  return name + Format("continues from the copy of %s, term %llu, index %llu%s%s\n", label.c_str(),
                       static_cast<unsigned long long>(from.last_term.value()), index,
                       from.copy == UnservedGroup::Copy::kDamaged ? ", which was DAMAGED" : "",
                       is_failing ? "; repair that node's disk first" : "");
}

void AddRecovery(const Node& node, ClusterHealth* health) {
  health->recovery = "No partition has lost its quorum: there is nothing to recover.\n";
  if (health->slots_down == 0 && node.health().Of(kTopologyGroup) != GroupHealth::kDown) return;
  const RecoveryPlan plan = PlanRecovery(node.view(), node.health());
  if (!plan.silent.empty()) {
    health->recovery = "These nodes run, and have not said what copies they have: " +
                       NodeLabels(node, plan.silent) + ".\nAsk again in a moment.\n";
    return;
  }
  if (plan.steps.empty() || !plan.is_complete) {
    health->recovery = "It is not settled yet what is down. Ask again in a few seconds.\n";
    return;
  }
  health->recovery.clear();
  for (const RecoveryPlan::Step& step : plan.steps) health->recovery += StepText(node, step);
  if (!plan.lost.empty()) health->recovery += "Given up: " + NodeLabels(node, plan.lost) + "\n";
  health->recovery_token = TokenText(plan);
  health->recovery +=
      "Writes that only the missing copies have will be LOST, also if their nodes come back. If no "
      "other node with its disk can be started, and none runs behind a network partition, send:\n"
      "CLUSTER RECOVER CONFIRM " +
      health->recovery_token + "\n";
}

}  // namespace

std::string NodeLabel(const Node& node, NodeId id) {
  return Format("%.8s at %s", NameOf(id).c_str(), HostAndPort(node, id).c_str());
}

std::string TokenText(const RecoveryPlan& plan) {
  return Format("%012llx", static_cast<unsigned long long>(plan.token >> 16));
}

ClusterHealth DescribeHealth(const Node& node, const ClusterMap& cluster_map) {
  ClusterHealth health;
  health.is_diskless = node.health().condition().is_diskless;
  health.is_disk_slow = node.health().condition().ailment == Ailment::kSlowDisk;
  health.is_disk_failing = IsFailing(node.health().condition().ailment);
  health.recovered_from_copy = node.recovered().from_copy;
  health.recovered_empty = node.recovered().empty;
  health.unready = UnreadyText(node.health());
  if (IsPlanted(DriverBug::kReadyWithoutCopies)) health.unready.clear();
  health.indispensable = IndispensableText(node.health());
  if (!node.founded()) {
    health.slots_down = kSlotCount;
    health.findings.push_back({health.state, "this node knows of no cluster yet",
                               "Start the other nodes; its log says which it waits for"});
    health.recovery = "This node does not know the cluster's topology: ask another one.\n";
    return health;
  }
  AddPartitions(node, cluster_map, &health);
  DrainCheck drains(&node);
  for (const auto& [id, member] : node.topology().nodes()) {
    AddNode(node, member, &health);
    health.nodes.back().drain_refusal = drains.RefusalOf(member);
  }
  AddRecovery(node, &health);
  return health;
}

void HealthLog::Look(const ClusterHealth& health, MonoUs now) {
  constexpr int64_t kLastsUs = 2'000'000;
  if (now < look_at_ || health.nodes.empty()) return;
  look_at_ = now + kLastsUs;
  const auto is_among = [](const std::vector<Finding>& all, const Finding& finding) {
    return std::ranges::find(all, finding) != all.end();
  };
  std::erase_if(said_, [&](const Finding& said) { return !is_among(health.findings, said); });
  for (const Finding& finding : health.findings) {
    if (!is_among(seen_, finding) || is_among(said_, finding)) continue;
    const bool is_trouble = finding.state != "catching_up";
    Log(is_trouble ? LogLevel::kWarning : LogLevel::kNotice, "Cluster: %s. %s",
        finding.cause.c_str(), finding.remedy.c_str());
    has_warned_ |= is_trouble;
    said_.push_back(finding);
  }
  seen_ = health.findings;
  if (seen_.empty() && std::exchange(has_warned_, false)) {
    Log(LogLevel::kNotice, "Cluster: all partitions are safe again, and all nodes are well");
  }
}

}  // namespace torc::cluster
