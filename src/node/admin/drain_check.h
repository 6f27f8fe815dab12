#pragma once

// DrainCheck: whether the cluster can do without a node, for CLUSTER DRAIN SAFELY.

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "cluster/node.h"

namespace torc::cluster {

class DrainCheck {
 public:
  // `node` must outlive it, and have no event meanwhile.
  explicit DrainCheck(const Node* node);

  // Why the member may not be drained now, and what to do about it; empty if it may.
  std::string RefusalOf(const TopologyNode& member);

 private:
  std::string MemoryRefusalOf(NodeId leaving) const;

  const Node* node_;
  std::vector<PlacementNode> nodes_;
  std::vector<NodeId> missing_;  // members that are gone or failing, and not given up
  size_t staying_count_ = 0;
  // Nodes of the same zone and weight leave the same shares behind.
  std::map<std::pair<ZoneId, uint32_t>, std::string> memory_refusals_;
};

}  // namespace torc::cluster
