#pragma once

// TopologyGovernor: the work of the topology group's leader. It accepts proposals, declares nodes
// dead, computes the next placement, and moves the group's own voters to where they should be.

#include <optional>
#include <vector>

#include "cluster/cluster_view.h"
#include "cluster/health/health_watch.h"
#include "cluster/health/recovery_plan.h"
#include "cluster/node_turn.h"
#include "cluster/placement/group_leader.h"
#include "cluster/topology/topology_copy.h"
#include "cluster/topology/topology_keeper.h"

namespace torc::cluster {

class TopologyGovernor {
 public:
  TopologyGovernor(const ClusterView* view, const HealthWatch* health, const Gossip* gossip,
                   GroupTable* groups, TopologyCopy* copy, GroupLeader* leader, NodeTurn* turn)
      : view_(view),
        health_(health),
        gossip_(gossip),
        groups_(groups),
        copy_(copy),
        leader_(leader),
        turn_(turn) {}

  // Acts only while this node leads the topology group and all of its log is committed; then
  // `proposals` is emptied. `record`: the bootstrap record, which becomes the log's first command.
  // `ordered`: the recoveries that this node has decided on.
  void Govern(const std::optional<BootstrapRecord>& record,
              const std::vector<RecoveryPlan::Step>& ordered,
              std::vector<TopologyCommand>* proposals);

 private:
  std::vector<TopologyCommand> Decide(const Replica& replica,
                                      const std::optional<BootstrapRecord>& record,
                                      std::vector<TopologyCommand>* proposals);
  std::optional<TopologyCommand> RaiseGenerations(
      const std::vector<RecoveryPlan::Step>& ordered) const;

  TopologyKeeper keeper_{KeeperOptions()};
  const ClusterView* view_;
  const HealthWatch* health_;
  const Gossip* gossip_;
  GroupTable* groups_;
  TopologyCopy* copy_;
  GroupLeader* leader_;
  NodeTurn* turn_;
  Epoch placed_;  // an epoch whose placement is known to need no change
};

}  // namespace torc::cluster
