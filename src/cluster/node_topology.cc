// Node: what it knows of the topology.

#include <algorithm>

#include "cluster/distances.h"
#include "cluster/node.h"
#include "cluster/topology/topology_codec.h"

namespace torc::cluster {
namespace {

// The wait before a node with an old topology asks again.
constexpr int64_t kRetryUs = 50'000;

}  // namespace

// A voter of the topology group gets the topology from its log.
void Node::ReadCopy() {
  Replica* replica = groups_.Find(kTopologyGroup);
  if (replica == nullptr || !copy_.IsCommitted(*replica)) return;
  if (!copy_is_written_) copy_.MaybeCheckpoint(replica, turn_.mono(), groups_.output());
  if (copy_.state().epoch() > epoch()) TakeTopology(copy_.state());
}

void Node::TakeTopology(TopologyState topology) {
  const uint64_t ours = bootstrap_.state().cluster_id;
  if (!topology.founded()) return;
  if (ours != 0 && ours != topology.cluster_id()) {
    return turn_.Complain(
        "a node of another cluster, with the same name and secret, has connected: stop it, and "
        "give "
        "each cluster its own cluster-name");
  }
  if (topology.partition_count() != settings_.partition_count) {
    return turn_.Complain("the cluster has " + std::to_string(topology.partition_count()) +
                          " partitions and this node " + std::to_string(settings_.partition_count) +
                          ": it cannot join without cluster-partitions " +
                          std::to_string(topology.partition_count()));
  }
  const TopologyState before = follower_.state();
  if (!follower_.Take(std::move(topology))) return;
  bootstrap_.Join(this->topology());
  OnTopology(before);
}

void Node::OnTopology(const TopologyState& before) {
  proposer_.OnTopology(before);
  for (const auto& [id, node] : before.nodes()) {
    if (topology().Find(id) == nullptr && id != this->id()) Feed(GossipForget{id});
  }
  view_.ReadTopology(before);
  groups_.set_options(AtDistance(settings_.replica, view_, gossip_));
  Feed(GossipAnnounceEpoch{epoch()});
  turn_.output().routes_changed = true;
  groups_.SetLowestGenerations(topology().PartitionGenerations(), turn_.mono());
  if (topology().generation() != before.generation() || !ordered_.empty())
    health_at_ = turn_.mono();
  ReviewGroups();
}

void Node::AskForTopology() {
  if (follower_.IsBehind()) turn_.LookAgain(kRetryUs);
  const std::optional<NodeId> holder = follower_.WhomToAsk(turn_.mono());
  if (!holder.has_value()) return;
  std::string question;
  EncodeTopologyQuestion(epoch(), &question);
  turn_.SendTo(*holder == NodeId() ? view_.AnyAlive(&rng_) : *holder, std::move(question));
}

// Installs a snapshot of the topology. If that is not possible now, the sender retries.
void Node::TakeCopy(TopologyTransfer transfer) {
  const SnapshotSend& send = transfer.send;
  Replica* replica = groups_.Find(kTopologyGroup);
  DrainGroups();
  if (replica == nullptr || replica->self() != send.to || copy_is_written_) return;
  const LogIndex before = replica->checkpoint().index;
  replica->SnapshotArrived(send.from, send.term, send.checkpoint, turn_.mono(), groups_.output());
  if (replica->checkpoint().index != before) copy_.ReplaceCheckpoint(std::move(transfer.state));
  DrainGroups();
}

}  // namespace torc::cluster
