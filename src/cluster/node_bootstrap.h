#pragma once

// NodeBootstrap: a node's part in creating a cluster. The founders, which are the first nodes of
// cluster-nodes (FounderCount), agree on a record (topology/topology_bootstrap.h) that names nodes,
// voters and the first placement. The record is on every founder's disk, so each creates its
// replicas by itself, however late it starts. No other node creates a group: the others join,
// whether they are in the list or not, and so does a founder that has lost its disk.

#include <functional>
#include <utility>

#include "base/rng.h"
#include "cluster/cluster_view.h"
#include "cluster/health/health_watch.h"
#include "cluster/node_turn.h"
#include "cluster/topology/topology_bootstrap.h"

namespace torc::cluster {

class NodeBootstrap {
 public:
  // `take_topology` gets the first topology, if this node is a founder.
  NodeBootstrap(const NodeSettings* settings, const ClusterView* view, const HealthWatch* health,
                GroupTable* groups, Rng* rng, NodeTurn* turn,
                std::function<void(TopologyState)> take_topology)
      : settings_(settings),
        view_(view),
        health_(health),
        groups_(groups),
        rng_(rng),
        turn_(turn),
        take_topology_(std::move(take_topology)) {}

  // Restores the persisted state. Called at startup, and when the node has found its list index.
  void SetUp(BootstrapState state);
  const BootstrapState& state() const { return protocol_.state(); }

  void Receive(const BootstrapMessage& message) { Take(protocol_.Receive(message, turn_->mono())); }
  void Tick();
  // A founder may have come back: unanswered messages are resent at the next tick.
  void Hurry() { protocol_.Hurry(turn_->mono()); }
  // Called when the node learns of an existing cluster.
  void Join(const TopologyState& topology);
  void LookForPlace();

 private:
  void Take(BootstrapOutput output);
  void BeginGroups(const BootstrapRecord& record, bool afresh);
  void BeginGroup(GroupId group, const Membership& membership, bool afresh);

  const NodeSettings* settings_;
  const ClusterView* view_;
  const HealthWatch* health_;
  GroupTable* groups_;
  Rng* rng_;
  NodeTurn* turn_;
  std::function<void(TopologyState)> take_topology_;
  Bootstrap protocol_{{}, {}};
  MonoUs place_at_{INT64_MIN};
};

}  // namespace torc::cluster
