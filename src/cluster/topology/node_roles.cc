#include "cluster/topology/node_roles.h"

#include "cluster/topology/version_record.h"

namespace torc::cluster {

NodeRoles::NodeRoles(const TopologyState& topology) {
  bool has_full = false;
  for (const auto& [id, node] : topology.nodes()) {
    const NodeMetadata metadata = NodeMetadataOf(topology, id);
    has_full |= metadata.role == NodeRole::kFull && node.status == NodeStatus::kActive;
    if (metadata.role != NodeRole::kFull) roles_[id] = metadata.role;
    if (metadata.lead_priority != 0) priorities_[id] = metadata.lead_priority;
  }
  if (!has_full)
    std::erase_if(roles_, [](const auto& item) { return item.second == NodeRole::kReader; });
}

NodeRole NodeRoles::Of(NodeId node) const {
  const auto found = roles_.find(node);
  return found == roles_.end() ? NodeRole::kFull : found->second;
}

uint8_t NodeRoles::LeadPriorityOf(NodeId node) const {
  const auto found = priorities_.find(node);
  return found == priorities_.end() || !IsFull(node) ? 0 : found->second;
}

}  // namespace torc::cluster
