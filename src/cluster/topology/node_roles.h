#pragma once

// NodeRoles: the roles and lead priorities that are in force. They are what the nodes have published,
// with two exceptions. None counts while a member runs a release without them, because that would plan
// another placement. And readers become full nodes when no full node is left.

#include <cstdint>
#include <map>

#include "cluster/topology/node_metadata.h"

namespace torc::cluster {

class NodeRoles {
 public:
  NodeRoles() = default;
  // O(nodes).
  explicit NodeRoles(const TopologyState& topology);

  NodeRole Of(NodeId node) const;
  bool IsFull(NodeId node) const { return Of(node) == NodeRole::kFull; }
  uint8_t LeadPriorityOf(NodeId node) const;

 private:
  std::map<NodeId, NodeRole> roles_;      // without full nodes
  std::map<NodeId, uint8_t> priorities_;  // without 0
};

}  // namespace torc::cluster
