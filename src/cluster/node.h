#pragma once

// One node of a cluster, without its data: all protocols between nodes, and the decisions based on
// them. It bootstraps a cluster from the config file or joins one, detects which nodes are alive,
// follows the topology and votes on it, leads and leaves groups as the placement requires, and
// knows who leads what.
//
//   frames, ticks, resets ──▶ ┌────────────────────────────────────────────┐ ──▶ frames
//   "that is on disk"     ──▶ │ Gossip   Bootstrap   topology   GroupTable │ ──▶ writes
//   requests, by replica  ──▶ └────────────────────────────────────────────┘ ──▶ steps for stores
//
// It is pure: no socket, disk, clock or thread. All replicas of the node are in its GroupTable. Their
// data lives elsewhere, so the steps for their stores are returned as output. Only the topology
// group's state machine lives here.
//
// Between the node's turns, other threads may call the replicas of data groups, with an Output of
// their own. They must move to groups().output() any that is not routine, or comes while
// groups_sleep().
//
// In each turn the driver reads its clocks, passes in all events, calls replicas for its clients'
// requests, and ends with TakeOutput. Acting on the output may cause more calls (a read whose lease
// has expired is retried), so the driver takes the output until it is empty.
//
//   node.Receive(from, source, kind, payload, now);     // any number of events
//   Replica* replica = node.groups().Find(group);       // requests: CanPropose, Propose, Read, …
//   replica->Propose(effects, now.mono, node.groups().output());
//   node.groups().Flush(replica, now.mono);             // once per replica that was called
//   node.TakeOutput(now, &output);                      // once per turn

#include <algorithm>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/cluster_view.h"
#include "cluster/gossip/gossip.h"
#include "cluster/health/health_watch.h"
#include "cluster/health/recovery_plan.h"
#include "cluster/health/self_healing.h"
#include "cluster/heartbeat_exchange.h"
#include "cluster/membership_check.h"
#include "cluster/node_bootstrap.h"
#include "cluster/node_turn.h"
#include "cluster/node_types.h"
#include "cluster/placement/group_leader.h"
#include "cluster/placement/placement_of_topology.h"
#include "cluster/raft/group_table.h"
#include "cluster/topology/node_metadata.h"
#include "cluster/topology/topology_bootstrap.h"
#include "cluster/topology/topology_copy.h"
#include "cluster/topology/topology_follower.h"
#include "cluster/topology_governor.h"
#include "cluster/topology_proposer.h"
#include "cluster/wire/node_codec.h"

namespace torc::cluster {

class Node {
 public:
  // Frames of this size fill the socket buffers, and a probe's ack queues up after them.
  static constexpr size_t kBacklogFrameBytes = size_t{64} << 10;

  // The first output tells when the first tick is due.
  Node(NodeSettings settings, NodeRecovered recovered, GossipNow now);
  Node(const Node&) = delete;
  Node& operator=(const Node&) = delete;

  // Events.
  // Handles a verified frame. `source`: the address to reply to.
  void Receive(NodeId from, const NodeAddress& source, FrameKind kind, std::string_view payload,
               GossipNow now);
  // Handles Raft messages, which may have come by another way.
  void Receive(const MessageBatch& batch, const NodeAddress& source, GossipNow now);
  // GossipMeet for CLUSTER MEET; GossipPeerBacklog if a frame of kBacklogFrameBytes has come by
  // another way.
  void TellGossip(const GossipEvent& event, GossipNow now);
  // Call it at NodeOutput::next_tick. Earlier and later calls do no harm.
  void Tick(GossipNow now);
  // A connection to the node was reset or refused.
  void PeerReset(NodeId peer, GossipNow now);
  // The group's writes up to this number have reached that level of durability.
  void Persisted(GroupId group, WriteSeq seq, Durability level, GossipNow now);
  // The driver has found that this node is at that index of cluster-nodes.
  void SetPlace(size_t place, GossipNow now);
  void SetAddress(const NodeAddress& address, GossipNow now);
  void SetZone(const std::string& zone, GossipNow now);
  // From now on the node keeps its metadata and weight up to date in the topology.
  void Describe(const NodeMetadata& metadata, uint32_t weight, GossipNow now);
  // An operator's change to the topology: CLUSTER DRAIN, a new weight, FORGET. The node repeats the
  // proposal for some seconds, until the topology has it. The result shows only in topology().
  // kAsLeader: it is tried once, and only if this node leads the topology group.
  enum class Delivery : bool { kRepeated, kAsLeader };
  void Request(const TopologyCommand& proposal, GossipNow now,
               Delivery delivery = Delivery::kRepeated);
  // Makes a node without cluster-nodes bootstrap a one-node cluster, which others may then join.
  void FoundAlone(GossipNow now);
  // Carries out a plan that an operator has confirmed. The plan must be from this turn.
  void Recover(const RecoveryPlan& plan, GossipNow now);
  void SetCondition(const NodeCondition& condition) { health_.SetCondition(condition); }
  void FoundNotBefore(MonoUs at) { settings_.founds_from = std::max(settings_.founds_from, at); }
  // The process is about to stop: the node transfers its leaderships and tells the others.
  void Leave(GossipNow now);

  // At most `count` of the groups led here have a learner on any one node.
  void LimitLearners(int64_t count) { leader_.LimitLearners(count); }

  // The local replicas. The driver calls them directly for requests, checkpoints and snapshots of
  // data groups; all events go through the node.
  GroupTable& groups() { return groups_; }
  const GroupTable& groups() const { return groups_; }

  // Ends a turn and moves its results to `output`. Cheap if there are none.
  void TakeOutput(GossipNow now, NodeOutput* output);

  // The driver saves these; NodeOutput says when.
  const BootstrapState& bootstrap() const { return bootstrap_.state(); }
  const std::string& topology_checkpoint() const { return copy_.checkpoint(); }

  // Queries, for clients.
  NodeId id() const { return groups_.node(); }
  // Whether a cluster exists and this node knows its topology.
  bool founded() const { return topology().founded(); }
  const TopologyState& topology() const { return follower_.state(); }  // may be stale
  Epoch epoch() const { return topology().epoch(); }
  // Partitions led here whose copies are not yet where they should be.
  size_t MovingCount() const { return leader_.count(); }
  // Whether some local replica is about to be removed.
  bool has_unwanted() const { return memberships_.has_unwanted(); }
  const HealthWatch& health() const { return health_; }
  const RecoveryCounts& recovered() const { return recovered_; }
  // If so, the driver fences the groups before clients' requests reach them: a process that was
  // suspended must not serve partitions that have been recovered without it.
  bool IsFenceDue(MonoUs now) const {
    return now >= healing_.fenced_from() && !groups_.is_fenced();
  }
  // All groups were quiescent at the last tick, so no further tick is due for them.
  bool groups_sleep() const { return groups_at_ == kNever; }
  // Returns topology(), or the state at the end of the local topology log if that is newer.
  TopologyState NewestTopology() const;
  // The partition's leader, as far as is known: from the local replica or from gossip, whichever is
  // newer, and failing both from the placement. If it is this node, the replica's CanPropose says
  // whether it is ready.
  std::optional<NodeId> PrimaryOf(PartitionId partition) const {
    return view_.PrimaryOf(partition);
  }
  std::optional<NodeAddress> AddressOf(NodeId node) const { return view_.AddressOf(node); }
  // All nodes in the topology or known by gossip, this node included, ascending by id.
  std::vector<NodeView> Nodes() const { return view_.Nodes(); }
  const ClusterView& view() const { return view_; }
  // The failure detector: members, clock differences, its own health.
  const Gossip& gossip() const { return gossip_; }

 private:
  // node.cc: events and turns
  void Feed(const GossipEvent& event);
  void LosePeer(NodeId peer);
  void Reroute(const std::vector<Announcement>& news);
  void OnMember(const MemberChange& change);
  void OnPayload(NodeId from, const NodeAddress& source, std::string_view payload);
  void DrainGroups();
  void KeepOwnSteps();
  void NoticeCommits();
  void ReviewGroups();
  void Retire(GroupId group);
  void Look();
  // Gossips the changes of leader and members in the groups led here.
  void Announce(std::vector<Announcement> news);

  // node_topology.cc: what is known of the topology
  void ReadCopy();
  void TakeTopology(TopologyState topology);
  void OnTopology(const TopologyState& before);
  void AskForTopology();
  void TakeCopy(TopologyTransfer transfer);

  // node_recovery.cc
  void LookAtHealth();
  void OnReport(NodeId from, const NodeAddress& source, ReportMessage message);
  void Obey(const std::vector<RecoveryOrder>& orders);
  void RetireSuperseded();

  NodeSettings settings_;
  Rng rng_;
  NodeTurn turn_;
  GroupTable groups_;
  Gossip gossip_;
  TopologyCopy copy_;
  TopologyFollower follower_;
  ClusterView view_{&gossip_, &follower_, &groups_};
  GroupLeader leader_{&view_, &gossip_, &health_, &groups_};
  HealthWatch health_{&view_, &gossip_, &groups_, settings_.partition_count, settings_.seed | 1};
  SelfHealing healing_{&view_, &groups_, &health_};
  RecoveryCounts recovered_;
  std::vector<RecoveryPlan::Step> ordered_;  // recoveries ordered by this node, not yet done
  MonoUs ordered_until_;

  NodeBootstrap bootstrap_{
      &settings_, &view_, &health_, &groups_, &rng_, &turn_, [this](TopologyState first) {
        TakeTopology(std::move(first));
      }};
  TopologyProposer proposer_{&settings_, &view_, &gossip_, &groups_, &health_, &rng_, &turn_};
  TopologyGovernor governor_{&view_, &health_, &gossip_, &groups_, &copy_, &leader_, &turn_};
  MembershipCheck memberships_{&view_, &groups_, &rng_, &turn_};
  HeartbeatExchange heartbeats_{&groups_, &turn_};

  // A write in this turn's output refers to topology_checkpoint(), which must not change meanwhile.
  bool copy_is_written_ = false;
  bool leaving_ = false;

  // When gossip, the groups, the health check and the coalesced heartbeats are due.
  static constexpr MonoUs kNever{INT64_MAX};
  MonoUs gossip_at_ = kNever;
  MonoUs probe_at_ = kNever;
  MonoUs groups_at_ = kNever;  // kNever: all are quiescent
  MonoUs health_at_{INT64_MIN};
  MonoUs heartbeat_at_{INT64_MIN};

  Output taken_;  // the groups' output, while DrainGroups dispatches it
};

}  // namespace torc::cluster
