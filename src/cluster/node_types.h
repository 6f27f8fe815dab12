#pragma once

// What goes into a Node and what comes out of it (node.h).

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "cluster/gossip/gossip_types.h"
#include "cluster/raft/replica.h"
#include "cluster/topology/topology_bootstrap.h"
#include "cluster/topology/topology_state.h"
#include "cluster/wire/wire_frame.h"

namespace torc::cluster {

struct NodeSettings {
  ReplicaOptions replica{};
  GossipConfig gossip{};            // its partition_count is overridden by the one below
  uint32_t partition_count = 1024;  // fixed for good: a node with another count cannot join
  uint32_t copies = 3;              // used at bootstrap only; afterwards the topology decides
  ClusterSection section{};         // the directives that must agree at the bootstrap
  // The nodes of the config file, in its order: the first few bootstrap the cluster, and all are
  // gossip seeds. If it is empty the node only listens.
  std::vector<NodeAddress> initial{};
  std::optional<size_t> place{};  // our index in `initial`; nothing: absent, or not known yet
  MonoUs founds_from{INT64_MIN};  // until then the node starts no bootstrap, and may only join
  NodeAddress address{};          // where others reach us
  std::string zone{};
  uint32_t weight = 1;
  uint64_t seed = 1;  // random, different for each process
};

// The state recovered from the node's disk. For an empty disk the driver picks a random id (not 0)
// and incarnation 1. If a crash has lost promised state (SurvivesWhole), it picks a new
// incarnation, with no groups.
struct NodeRecovered {
  NodeId id{};
  Incarnation incarnation{};
  BootstrapState bootstrap{};
  std::map<GroupId, Recovered> groups{};  // including retired ones and the topology group
  std::string topology{};                 // the state at the checkpoint of kTopologyGroup
};

// A payload for FrameSession::Seal.
struct NodeFrame {
  NodeId to{};  // 0: whoever is at the address
  NodeAddress address{};
  FrameKind kind{};
  std::string payload{};
};

// The results of one turn. The driver acts on them in the order of the fields.
struct NodeOutput {
  // Node::bootstrap() has changed and must be synced to disk before the rest is acted on.
  bool save_bootstrap = false;
  // The writes are those of all groups; kCheckpoint and kInstall writes for kTopologyGroup take
  // their bytes from Node::topology_checkpoint(). The other fields cover data groups only, and
  // messages are already in `frames` or the sink. A group with a kRetire write and no replica has left this
  // node: its data may be deleted.
  Output groups{};
  // To be sent after the writes are submitted to the disk; they need not have completed.
  std::vector<NodeFrame> frames{};
  // For the operator's log.
  std::vector<std::string> complaints{};
  // The results of PrimaryOf or Nodes, or the placement, may have changed.
  bool routes_changed = false;
  // Groups whose PrimaryOf may have changed, whether or not routes_changed is set.
  std::vector<GroupId> rerouted{};
  // Another process has our id with a newer incarnation: this one must exit.
  bool identity_conflict = false;
  // The process may exit. After Leave: all nodes were told, as far as we know. After a drain: the
  // topology has removed this node, and it has no replicas left. May be set more than once.
  bool left = false;
  // Node::Tick is due then; INT64_MAX: never.
  MonoUs next_tick{INT64_MAX};

  // Keeps the vectors' capacity.
  void Clear() {
    rerouted.clear();
    save_bootstrap = routes_changed = identity_conflict = left = false;
    groups.Clear();
    frames.clear();
    complaints.clear();
    next_tick = MonoUs(INT64_MAX);
  }
};

// Counts the partitions that this process has recovered after they lost their quorum.
struct RecoveryCounts {
  uint64_t from_copy = 0;
  uint64_t empty = 0;
};

// A line of CLUSTER NODES.
struct NodeView {
  NodeId id{};
  Incarnation incarnation{};
  NodeAddress address{};
  std::string zone{};
  uint32_t weight = 1;
  std::optional<NodeStatus> status{};       // nothing: gossip knows it, the topology does not
  MemberState state = MemberState::kAlive;  // as the failure detector sees it
  bool operator==(const NodeView&) const = default;
};

}  // namespace torc::cluster
