#include "node/admin/drain_check.h"

#include <algorithm>

#include "base/text.h"
#include "cluster/placement/placement_shares.h"
#include "node/admin/health_text.h"

namespace torc::cluster {
namespace {

// The share of a node's memory that it may use after the drain.
constexpr double kDrainFullMax = 0.95;

}  // namespace

DrainCheck::DrainCheck(const Node* node) : node_(node), nodes_(PlacementNodes(node->topology())) {
  for (const auto& [id, member] : node->topology().nodes()) {
    if (member.status == NodeStatus::kDead) continue;
    staying_count_ +=
        member.status != NodeStatus::kDraining && node->view().roles().IsFull(id) ? 1 : 0;
    if (node->health().Of(id) >= NodeHealth::kFailing) missing_.push_back(id);
  }
}

std::string DrainCheck::RefusalOf(const TopologyNode& member) {
  if (member.status == NodeStatus::kDraining || member.status == NodeStatus::kDead) return "";
  const uint32_t copies = node_->topology().copies();
  if (staying_count_ <= copies && node_->view().roles().IsFull(member.id)) {
    return Format(
        "Without this node the cluster would have fewer nodes (%zu) than cluster-copies "
        "(%u). Add a node first",
        staying_count_ - 1, copies);
  }
  for (const NodeId id : missing_) {
    if (id == member.id) continue;
    return "Node " + NodeLabel(*node_, id) +
           " is gone or failing. Wait until it is back or has been replaced";
  }
  const auto placed = std::ranges::lower_bound(nodes_, member.id, {}, &PlacementNode::id);
  if (placed == nodes_.end() || placed->id != member.id || placed->weight == 0) return "";
  const auto [found, is_new] = memory_refusals_.try_emplace({placed->zone, placed->weight});
  if (is_new) found->second = MemoryRefusalOf(member.id);
  return found->second;
}

// Nodes that evict keys make room, and those that report no load cannot be judged.
std::string DrainCheck::MemoryRefusalOf(NodeId leaving) const {
  double used_bytes = 0;
  std::vector<ShareNode> staying;
  std::vector<std::pair<NodeId, uint64_t>> limits;  // parallel to `staying`; 0: none
  for (const PlacementNode& other : nodes_) {
    if (!node_->view().roles().IsFull(other.id)) continue;
    const NodeReport* const report = node_->health().ReportOf(other.id);
    const ReportedLoad load =
        report == nullptr ? ReportedLoad() : report->load.value_or(ReportedLoad());
    used_bytes += static_cast<double>(load.used_bytes);
    if (other.id == leaving || other.weight == 0) continue;
    staying.push_back({other.weight, static_cast<int>(other.zone.value())});
    limits.emplace_back(other.id, load.evicts ? 0 : load.limit_bytes);
  }
  const auto copies = static_cast<int>(node_->topology().copies());
  if (std::ssize(staying) < copies) return "";
  const std::vector<double> shares =
      FairShares(staying, copies, ZoneCopiesMax(staying, copies), /*partition_count=*/1);
  for (size_t i = 0; i < staying.size(); ++i) {
    const auto [id, limit_bytes] = limits[i];
    const double needed_bytes = used_bytes * shares[i] / copies;
    if (limit_bytes == 0 || needed_bytes <= kDrainFullMax * static_cast<double>(limit_bytes))
      continue;
    return Format(
        "The data would not fit into the other nodes: %s would need about %s, "
        "and has %s. Add a node or memory first",
        NodeLabel(*node_, id).c_str(), HumanBytes(static_cast<uint64_t>(needed_bytes)).c_str(),
        HumanBytes(limit_bytes).c_str());
  }
  return "";
}

}  // namespace torc::cluster
