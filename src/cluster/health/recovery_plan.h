#pragma once

// RecoveryPlan: how groups that have lost their quorum for good would go on. Each continues from its best
// surviving copy, alone and in a new generation (generation.h), and gets other members as after any
// failure. Groups that some node serves are not touched. Writes that only the lost copies had are
// lost, so nothing of it happens until an operator confirms it, or has asked for it beforehand
// (self_healing.h).

#include <cstdint>
#include <optional>
#include <vector>

#include "cluster/health/health_watch.h"

namespace torc::cluster {

struct RecoveryPlan {
  struct Step {
    NodeId node;  // that has the best copy; if there is none, where the group begins empty
    RecoveryOrder order;
    bool waits_for_topology = false;  // it is ordered once the topology has its generation
  };
  std::vector<Step> steps;     // for the groups that all live nodes find unserved, ascending
  std::vector<NodeId> lost;    // members that are gone: confirming declares them dead
  std::vector<NodeId> silent;  // live members without a report, so there are no steps
  bool is_complete =
      false;           // the cluster is steady, and there is a step for each group that is down
  uint64_t token = 0;  // differs for a plan with other steps
};

RecoveryPlan PlanRecovery(const ClusterView& view, const HealthWatch& health);

// A node whose disk takes no writes cannot lead, however good its copy is. An operator can mend it first.
enum class FailingNodes : uint8_t { kChosen, kPassedOver };
// Nothing unless all live nodes find the group unserved.
std::optional<RecoveryPlan::Step> PlanGroup(GroupId group, const ClusterView& view,
                                            const HealthWatch& health, FailingNodes failing);

}  // namespace torc::cluster
