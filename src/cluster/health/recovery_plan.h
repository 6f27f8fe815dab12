#pragma once

// RecoveryPlan: how to recover groups that have lost their quorum for good. Each continues from its
// best surviving copy, as a single voter in a new generation (generation.h), and gains members as
// after any failure. Groups that some node serves are not touched. Writes that only the lost copies
// had are lost, so nothing happens until an operator confirms the plan, or has enabled self-healing
// (self_healing.h).

#include <cstdint>
#include <optional>
#include <vector>

#include "cluster/health/health_watch.h"

namespace torc::cluster {

struct RecoveryPlan {
  struct Step {
    NodeId node;  // has the best copy; if there is none, the group restarts empty there
    RecoveryOrder order;
    bool waits_for_topology = false;  // ordered only after the topology records the generation
  };
  std::vector<Step> steps;     // for the groups that all live nodes find unserved, ascending
  std::vector<NodeId> lost;    // members that are gone: confirming declares them dead
  std::vector<NodeId> silent;  // live members without a report; if any, there are no steps
  bool is_complete =
      false;           // the cluster is steady, and there is a step for each group that is down
  uint64_t token = 0;  // differs for a plan with other steps
};

RecoveryPlan PlanRecovery(const ClusterView& view, const HealthWatch& health);

// Whether a plan may choose a node whose disk takes no writes. Such a node cannot lead, however
// good its copy is, but an operator can repair it first.
enum class FailingNodes : uint8_t { kChosen, kPassedOver };
// Nothing unless all live nodes find the group unserved.
std::optional<RecoveryPlan::Step> PlanGroup(GroupId group, const ClusterView& view,
                                            const HealthWatch& health, FailingNodes failing);

}  // namespace torc::cluster
