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
#include "cluster/topology/topology_keeper.h"
#include "cluster/wire/wire_frame.h"

namespace torc::cluster {

struct NodeSettings {
  ReplicaOptions replica{};
  GossipConfig gossip{};  // its partition_count is ours
  KeeperOptions keeper{};
  uint32_t partition_count = 1024;  // for good: a node with another number cannot join
  uint32_t copies = 3;              // if this node founds the cluster; then the topology says it
  ClusterSection section{};         // the directives that must agree at the bootstrap
  // The nodes of the config file, in its order: the first of them found the cluster, and all are
  // seeds. Without any the node only listens.
  std::vector<NodeAddress> initial{};
  std::optional<size_t> place{};  // ours in `initial`; nothing: not in it, or not known yet
  MonoUs founds_from{INT64_MIN};  // until then it begins no bootstrap, and may only join
  NodeAddress address{};          // where others reach us
  std::string zone{};
  uint32_t weight = 1;
  uint64_t seed = 1;  // random, another one for each process
};

// What the node's disk has. The driver draws an id (not 0) and incarnation 1 for an empty one, and
// a new incarnation, with no groups, where a crash took what was promised (SurvivesWhole).
struct NodeRecovered {
  NodeId id{};
  Incarnation incarnation{};
  BootstrapState bootstrap{};
  std::map<GroupId, Recovered> groups{};  // retired ones and the topology's among them
  std::string topology{};                 // goes with the checkpoint of kTopologyGroup
};

// A payload for FrameSession::Seal.
struct NodeFrame {
  NodeId to{};  // 0: whoever is at the address
  NodeAddress address{};
  FrameKind kind{};
  std::string payload{};
};

// All that happened in one turn. The driver does what is in it in the order of its fields.
struct NodeOutput {
  // Node::bootstrap() has changed: it is synced to disk before anything else here is done.
  bool save_bootstrap = false;
  // Of all groups: writes. Those of kind kCheckpoint and kInstall for kTopologyGroup come with the
  // bytes of Node::topology_checkpoint(). Of data groups only: all the rest. Messages are in
  // `frames` already. A group is over here when it has a write of kind kRetire and no replica: its
  // data may go.
  Output groups{};
  // To be sent once the writes were handed to the disk, which need not have done them.
  std::vector<NodeFrame> frames{};
  // For the operator's log.
  std::vector<std::string> complaints{};
  // PrimaryOf, Nodes or the placement may say something else than before.
  bool routes_changed = false;
  // PrimaryOf may, of these groups, whether or not that is set.
  std::vector<GroupId> rerouted{};
  // Another process lives a newer life under our id: this one must end.
  bool identity_conflict = false;
  // After Leave: everybody was told, as far as we can tell. After a drain: the topology has let us
  // go, and no group has a replica here. The process may end. It may be said again.
  bool left = false;
  // Node::Tick is due then; INT64_MAX: never.
  MonoUs next_tick{INT64_MAX};

  // Keeps what memory it has.
  void Clear() {
    rerouted.clear();
    save_bootstrap = routes_changed = identity_conflict = left = false;
    groups.Clear();
    frames.clear();
    complaints.clear();
    next_tick = MonoUs(INT64_MAX);
  }
};

// Partitions that this process has continued without their quorum.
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
