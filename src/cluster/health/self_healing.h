#pragma once

// SelfHealing: the recovery of recovery_plan.h without an operator, for a cluster that is a cache
// (cluster-on-quorum-loss). Two rules keep the sides of a network partition from both serving a slot:
//
//   Healing   Only the topology's leader orders it, so only the side with the topology's majority heals,
//             and only if no live member is set to wait, and all have just repeated their reports.
//             The topology records a partition's new generation before the order goes out.
//   Fencing   A node that has lost touch with that majority leads no partition. It stops after half of
//             cluster-replace-after, before the other side may go on without it. It leads again when
//             it is in touch and has the newest topology, but never a copy of an earlier generation.
//
// Nodes without disks cannot come back, and a successor at a node's address proves that it has ended.
// When that explains every missing node, nothing is waited for, and the topology itself may be recovered:
// there is no other side.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "cluster/health/recovery_plan.h"

namespace torc::cluster {

class SelfHealing {
 public:
  // All must outlive it.
  SelfHealing(const ClusterView* view, const GroupTable* groups, const HealthWatch* health,
              int64_t replace_after_us)
      : view_(view), groups_(groups), health_(health), replace_after_us_(replace_after_us) {}

  // Whether the process has stood still since the last Look for so long that the reports it has are void.
  bool WasSuspended(MonoUs now) const;
  // After each look of the HealthWatch.
  void Look(bool was_suspended, MonoUs now);
  bool is_fenced() const;
  // From then on the node is fenced, unless a Look comes first and finds it in touch.
  MonoUs fenced_from() const { return fenced_from_; }

  // What this node is to order now; as a rule nothing.
  std::vector<RecoveryPlan::Step> Plan(MonoUs now) const;

 private:
  // Of the topology's members.
  struct Census {
    size_t live = 0;
    size_t gone = 0;
    bool is_complete = true;  // all live ones have reported
    bool may_return = false;  // some node has a disk, or one that is gone has no successor
    OnQuorumLoss on_quorum_loss = OnQuorumLoss::kBestCopy;  // the most careful choice of any
  };

  int64_t FenceAfterUs() const;
  bool LacksTopology() const;
  bool HasSuccessor(const TopologyNode& node) const;
  Census TakeCensus() const;
  bool IsDue(GroupId group, const Census& census, MonoUs now) const;
  std::vector<RecoveryPlan::Step> PlanTopology(const Census& census, MonoUs now) const;
  std::vector<RecoveryPlan::Step> PlanPartitions(const Census& census, MonoUs now) const;

  const ClusterView* view_;
  const GroupTable* groups_;
  const HealthWatch* health_;
  int64_t replace_after_us_;
  std::optional<MonoUs> looked_at_;
  MonoUs fenced_from_{INT64_MAX};
  std::optional<MonoUs> out_of_touch_at_;  // the last look that found it so; nothing: in touch
};

// For the log.
std::string HealingText(const std::vector<RecoveryPlan::Step>& steps);

}  // namespace torc::cluster
