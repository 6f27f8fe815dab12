#pragma once

// One node of a cluster, without its data: everything that nodes say to one another and decide by
// it. It founds a cluster from the config file or joins one, finds out who is there, follows the
// topology and votes on it, leads and leaves groups as the placement wants it, and knows who leads
// what.
//
//   frames, ticks, resets ──▶ ┌────────────────────────────────────────────┐ ──▶ frames
//   "that is on disk"     ──▶ │ Gossip   Bootstrap   topology   GroupTable │ ──▶ writes
//   requests, by replica  ──▶ └────────────────────────────────────────────┘ ──▶ steps for stores
//
// It is pure: no socket, disk, clock or thread. All replicas of the node are in its GroupTable and
// belong to the thread that drives it; their data lives elsewhere, which is why the steps of their
// stores leave as output. The state of the topology group lives here.
//
// A turn: the driver reads its clocks, hands in all that has happened, calls on replicas what its
// clients want, and ends with TakeOutput. What it then does may lead to more calls (an outcome
// whose lease has lapsed is read again); it takes the output again until that is empty.
//
//   node.Receive(from, source, kind, payload, now);     // any number of events
//   Replica* replica = node.groups().Find(group);       // requests: CanPropose, Propose, Read, …
//   replica->Propose(effects, now.mono, node.groups().output());
//   node.groups().Flush(replica, now.mono);             // once per replica that was called
//   node.TakeOutput(now, &output);                      // once per turn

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
  // The first output tells when the first tick is due.
  Node(NodeSettings settings, NodeRecovered recovered, GossipNow now);
  Node(const Node&) = delete;
  Node& operator=(const Node&) = delete;

  // Events.
  // An opened frame. `source`: where an answer reaches the sender.
  void Receive(NodeId from, const NodeAddress& source, FrameKind kind, std::string_view payload,
               GossipNow now);
  // Call it at NodeOutput::next_tick. Earlier and later calls do no harm.
  void Tick(GossipNow now);
  // A connection to the node was reset or refused.
  void PeerReset(NodeId peer, GossipNow now);
  // The group's writes up to this number have reached that level of durability.
  void Persisted(GroupId group, WriteSeq seq, Durability level, GossipNow now);
  // The driver has found out that this node is the one at that place of cluster-nodes.
  void SetPlace(size_t place, GossipNow now);
  void SetAddress(const NodeAddress& address, GossipNow now);
  void SetZone(const std::string& zone, GossipNow now);
  // From now on the node sees to it that the topology has its current metadata and weight.
  void Describe(const NodeMetadata& metadata, uint32_t weight, GossipNow now);
  // CLUSTER MEET: whoever is at the address is asked for all it knows.
  void Meet(const NodeAddress& address, GossipNow now);
  // An operator wants the topology changed: CLUSTER DRAIN, a new weight, FORGET. The node asks for
  // it until the topology has it, for some seconds; whether it does can be seen there.
  void Request(const TopologyCommand& proposal, GossipNow now);
  // A node without a list begins a cluster by itself, which others may join then.
  void FoundAlone(GossipNow now);
  // An operator has confirmed the plan, which is this turn's.
  void Recover(const RecoveryPlan& plan, GossipNow now);
  void SetCondition(const NodeCondition& condition) { health_.SetCondition(condition); }
  // The process is about to stop: the node transfers its leaderships and tells the others.
  void Leave(GossipNow now);

  // At most so many of the groups led here have a learner on any one node.
  void LimitLearners(int64_t count) { leader_.LimitLearners(count); }

  // The replicas here. The driver calls what concerns requests, checkpoints and snapshots of data
  // groups on them, and hands events only to the node.
  GroupTable& groups() { return groups_; }
  const GroupTable& groups() const { return groups_; }

  // Ends a turn: fills `output` with all that came of it. Cheap if nothing did.
  void TakeOutput(GossipNow now, NodeOutput* output);

  // The driver saves these; NodeOutput says when.
  const BootstrapState& bootstrap() const { return bootstrap_.state(); }
  const std::string& topology_checkpoint() const { return copy_.checkpoint(); }

  // What clients ask for.
  NodeId id() const { return groups_.node(); }
  // There is a cluster, and this node knows its topology.
  bool founded() const { return topology().founded(); }
  // This node is not yet a member of the cluster that may own something.
  bool joining() const;
  const TopologyState& topology() const { return follower_.state(); }  // as far as it is known here
  Epoch epoch() const { return topology().epoch(); }
  // Partitions led here whose copies are not yet where they should be.
  size_t MovingCount() const { return leader_.count(); }
  // Whether some replica here is about to go.
  bool has_unwanted() const { return memberships_.has_unwanted(); }
  const HealthWatch& health() const { return health_; }
  RecoveryPlan PlanRecovery() const { return cluster::PlanRecovery(view_, health_); }
  const RecoveryCounts& recovered() const { return recovered_; }
  // Between the arrival of clients' requests and their turn at the replicas: a process that was
  // suspended must not answer them for partitions that have gone on without it.
  void CheckFence(MonoUs now) {
    if (now >= healing_.fenced_from() && !groups_.is_fenced()) groups_.SetFenced(true, now);
  }
  // The same as topology(), or the end of the own log of it if that is newer.
  TopologyState NewestTopology() const;
  // Null before there is one. Valid until the next event.
  const PlacementTable* placement() const { return view_.placement(); }
  // Who leads the partition, as far as it is known: by our own replica or by what was announced,
  // whichever is newer, and before that by the placement. If it is this node, CanPropose of its
  // replica says whether it is ready.
  std::optional<NodeId> PrimaryOf(PartitionId partition) const {
    return view_.PrimaryOf(partition);
  }
  std::optional<NodeAddress> AddressOf(NodeId node) const { return view_.AddressOf(node); }
  // Everybody in the topology or known by gossip, this node included, ascending by id.
  std::vector<NodeView> Nodes() const { return view_.Nodes(); }
  // The failure detector: members, clock differences, its own health.
  const Gossip& gossip() const { return gossip_; }

 private:
  // node.cc: events and turns
  void Feed(const GossipEvent& event);
  void LosePeer(NodeId peer);
  void Reroute(const std::vector<Announcement>& news);
  void OnMember(const MemberChange& change);
  void OnPayload(NodeId from, const NodeAddress& source, std::string_view payload);
  void OnBatch(const MessageBatch& batch, const NodeAddress& source);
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
  GroupLeader leader_{&view_, &gossip_, &groups_};
  HealthWatch health_{&view_, &gossip_, &groups_, settings_.partition_count, settings_.seed | 1};
  SelfHealing healing_{&view_, &groups_, &health_, settings_.keeper.replace_after_us};
  RecoveryCounts recovered_;
  std::vector<RecoveryPlan::Step> ordered_;  // from here, and not yet seen to be done
  MonoUs ordered_until_;

  NodeBootstrap bootstrap_{
      &settings_, &view_, &health_, &groups_, &rng_, &turn_, [this](TopologyState first) {
        TakeTopology(std::move(first));
      }};
  TopologyProposer proposer_{&settings_, &view_, &gossip_, &groups_, &health_, &rng_, &turn_};
  TopologyGovernor governor_{settings_.keeper, &view_, &health_, &gossip_,
                             &groups_,         &copy_, &leader_, &turn_};
  MembershipCheck memberships_{&view_, &groups_, &rng_, &turn_};
  HeartbeatExchange heartbeats_{&groups_, &turn_};

  // A write in this turn's output goes with topology_checkpoint(): it stays as it is.
  bool copy_is_written_ = false;
  bool leaving_ = false;

  // When gossip, the groups, the health check and the coalesced heartbeats are due.
  static constexpr MonoUs kNever{INT64_MAX};
  MonoUs gossip_at_ = kNever;
  MonoUs groups_at_ = kNever;  // kNever: all are quiescent
  MonoUs health_at_{INT64_MIN};
  MonoUs heartbeat_at_{INT64_MIN};

  Output taken_;  // of the groups, while it is sorted
};

}  // namespace torc::cluster
