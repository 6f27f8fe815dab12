#pragma once

// Describes the findings of a node's HealthWatch for the operator, each with its cause and remedy.

#include <string>
#include <vector>

#include "cluster/node.h"
#include "command/cluster/cluster_health.h"
#include "command/cluster/cluster_interface.h"

namespace torc::cluster {

// `cluster_map`: the map that the node's shards route by. A partition without a live leader in it
// counts as down at once.
ClusterHealth DescribeHealth(const Node& node, const ClusterMap& cluster_map);

// The start of the node's id, and its address.
std::string NodeLabel(const Node& node, NodeId id);
std::string TokenText(const RecoveryPlan& plan);

// Logs each finding once, when it has lasted for some seconds, and logs when all have cleared.
class HealthLog {
 public:
  void Look(const ClusterHealth& health, MonoUs now);

 private:
  MonoUs look_at_{INT64_MIN};
  std::vector<ClusterHealth::Finding> seen_;  // at the last look
  std::vector<ClusterHealth::Finding> said_;
  bool has_warned_ = false;
};

}  // namespace torc::cluster
