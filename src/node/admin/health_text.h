#pragma once

// The judgement of a node's HealthWatch in the operator's words, each trouble with its cause and remedy.

#include <string>
#include <vector>

#include "cluster/node.h"
#include "command/cluster/cluster_health.h"
#include "command/cluster/cluster_interface.h"

namespace torc::cluster {

// `cluster_map`: as the node's shards route by. A partition without a live primary in it is down at once.
ClusterHealth DescribeHealth(const Node& node, const ClusterMap& cluster_map);

std::string TokenText(const RecoveryPlan& plan);

// Tells the log of each finding that has lasted for some seconds, once, and of the end of them all.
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
