#pragma once

// SelfHealing: the recovery of recovery_plan.h without an operator, for a cluster that is a cache
// (cluster-on-quorum-loss). Two rules keep the sides of a network partition from both serving the
// same slot:
//
//   Healing   Only the topology's leader orders it, so only the side with the topology's majority
//             heals, and only if no live member is set to wait and all have just confirmed their
//             reports. The topology records a partition's new generation before the order is sent.
//   Fencing   A node that has lost contact with that majority leads no partition. It stops after
//             half of cluster-heal-after, before the other side may recover without it. It leads
//             again when it has contact and the newest topology, but never with a copy of an
//             earlier generation.
//
// Each node publishes its cluster-heal-after in the topology. It is fenced by the shorter of its
// setting and the published one, and healing waits for the longest of any member. So the rules hold
// while the setting differs between nodes, or is being changed.
//
// A diskless node cannot come back, and a new node at its address proves that it has exited. If
// that explains every missing node, there is no other side: recovery does not wait, and the
// topology group itself may be recovered.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "cluster/health/recovery_plan.h"

namespace torc::cluster {

class SelfHealing {
 public:
  // The pointers must outlive this object.
  SelfHealing(const ClusterView* view, const GroupTable* groups, const HealthWatch* health)
      : view_(view), groups_(groups), health_(health) {}

  // Whether the process was suspended since the last Look for so long that held reports are stale.
  bool WasSuspended(MonoUs now) const;
  // Call after each HealthWatch::Look.
  void Look(bool was_suspended, MonoUs now);
  bool is_fenced() const;
  // The node is fenced from this time on, unless an earlier Look finds it in touch.
  MonoUs fenced_from() const { return fenced_from_; }

  // The recoveries that this node should order now; usually none.
  std::vector<RecoveryPlan::Step> Plan(MonoUs now) const;

 private:
  // A summary of the topology's members and their reports.
  struct Census {
    size_t live = 0;
    size_t gone = 0;
    bool is_complete = true;  // all live ones have reported
    bool may_return = false;  // some node has a disk, or one that is gone has no successor
    OnQuorumLoss on_quorum_loss = OnQuorumLoss::kBestCopy;  // the most cautious setting of any node
    int64_t heal_after_us = 0;                              // likewise
  };

  int64_t PublishedWaitUs(NodeId node) const;
  bool LacksTopology() const;
  bool HasSuccessor(const TopologyNode& node) const;
  Census TakeCensus() const;
  bool IsDue(GroupId group, const Census& census, MonoUs now) const;
  std::vector<RecoveryPlan::Step> PlanTopology(const Census& census, MonoUs now) const;
  std::vector<RecoveryPlan::Step> PlanPartitions(const Census& census, MonoUs now) const;

  const ClusterView* view_;
  const GroupTable* groups_;
  const HealthWatch* health_;
  int64_t fence_after_us_ = 0;  // as of the last Look
  std::optional<MonoUs> looked_at_;
  MonoUs fenced_from_{INT64_MAX};
  std::optional<MonoUs> out_of_touch_at_;  // the last Look out of touch; nothing: in touch
};

// Describes the steps for the operator's log.
std::string HealingText(const std::vector<RecoveryPlan::Step>& steps);

}  // namespace torc::cluster
