#pragma once

// TopologyProposer: forwards proposals to the leader of the topology group: operators' requests,
// and this node's own request to join, leave or change its entry. Proposals may be lost on the way,
// so each is repeated until the topology shows it.

#include <optional>
#include <utility>
#include <vector>

#include "base/rng.h"
#include "cluster/cluster_view.h"
#include "cluster/health/health_watch.h"
#include "cluster/node_turn.h"
#include "cluster/topology/node_metadata.h"

namespace torc::cluster {

// The entry that this node wants to have in the topology.
TopologyNode OwnTopologyNode(const NodeSettings& settings, const ClusterView& view,
                             Incarnation incarnation);

class TopologyProposer {
 public:
  TopologyProposer(const NodeSettings* settings, const ClusterView* view, const Gossip* gossip,
                   const GroupTable* groups, const HealthWatch* health, Rng* rng, NodeTurn* turn)
      : settings_(settings),
        view_(view),
        gossip_(gossip),
        groups_(groups),
        health_(health),
        rng_(rng),
        turn_(turn) {}

  // Forwards a proposal towards the leader, or queues it if this node is the leader.
  void Propose(TopologyProposal proposal);
  // The proposals that have reached this node as the primary; the governor takes them.
  std::vector<TopologyCommand>& received() { return received_; }

  // An operator's request: it is sent in this turn, and repeated for some seconds.
  void Request(const TopologyCommand& command);
  void RepeatRequests();

  const std::optional<NodeMetadata>& metadata() const { return metadata_; }
  void set_metadata(const NodeMetadata& metadata) { metadata_ = metadata; }
  // Called after the topology has changed; `before` is the previous one.
  void OnTopology(const TopologyState& before);
  void AskToJoinOrLeave();

 private:
  struct Pending {
    TopologyCommand command;
    MonoUs until;
    MonoUs send_at{INT64_MIN};
  };

  const NodeSettings* settings_;
  const ClusterView* view_;
  const Gossip* gossip_;
  const GroupTable* groups_;
  const HealthWatch* health_;
  Rng* rng_;
  NodeTurn* turn_;
  std::vector<TopologyCommand> received_;
  std::vector<Pending> requests_;
  std::optional<NodeMetadata> metadata_;
  bool drained_ = false;  // removed from the topology after a drain: does not rejoin by itself
  MonoUs join_at_{INT64_MIN};
};

}  // namespace torc::cluster
