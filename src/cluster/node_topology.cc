// Node: what it knows of the topology, and the work of the topology group's primary.

#include <algorithm>
#include <iterator>

#include "cluster/node.h"
#include "cluster/topology/metadata_record.h"
#include "cluster/topology/topology_codec.h"

namespace torc::cluster {
namespace {

constexpr size_t kProposalsMax = 256;
constexpr int64_t kRequestUs = 10'000'000;
constexpr int64_t kRepeatUs = 200'000;
// Before a step that was not possible is tried again.
constexpr int64_t kRetryUs = 50'000;

}  // namespace

// A voter of the topology knows it from the log.
void Node::ReadCopy() {
  Replica* replica = groups_.Find(kTopologyGroup);
  if (replica == nullptr || !copy_.IsCommitted(*replica)) return;
  if (!copy_is_written_) copy_.MaybeCheckpoint(replica, now_.mono, groups_.output());
  if (copy_.state().epoch() > epoch()) TakeTopology(copy_.state());
}

void Node::TakeTopology(TopologyState topology) {
  const uint64_t ours = bootstrap_.state().cluster_id;
  if (!topology.founded()) return;
  if (ours != 0 && ours != topology.cluster_id()) {
    return Complain(
        "a node of another cluster, with the same name and secret, is in touch: stop it, and give "
        "each cluster its own cluster-name");
  }
  if (topology.partition_count() != settings_.partition_count) {
    return Complain("the cluster has " + std::to_string(topology.partition_count()) +
                    " partitions and this node " + std::to_string(settings_.partition_count) +
                    ": it cannot join without cluster-partitions " +
                    std::to_string(topology.partition_count()));
  }
  const TopologyState before = follower_.state();
  if (!follower_.Take(std::move(topology))) return;
  Take(bootstrap_.Join(this->topology().cluster_id()));
  bootstrap_.GiveUpOn(this->topology());
  OnTopology(before);
}

void Node::OnTopology(const TopologyState& before) {
  const TopologyNode* former = before.Find(id());
  const bool was_draining = former != nullptr && former->status == NodeStatus::kDraining &&
                            former->incarnation == groups_.incarnation();
  drained_ = topology().Find(id()) == nullptr && (drained_ || was_draining);
  for (const auto& [id, node] : before.nodes()) {
    if (topology().Find(id) == nullptr && id != this->id()) Feed(GossipForget{id});
  }
  if (placement() == nullptr || topology().placement() != before.placement()) view_.ReadPlacement();
  Feed(GossipAnnounceEpoch{epoch()});
  output_.routes_changed = true;
  if (topology().generation() != before.generation()) health_at_ = now_.mono;
  ReviewGroups();
}

void Node::AskForTopology() {
  if (follower_.IsBehind()) LookAgain(kRetryUs);
  const std::optional<NodeId> holder = follower_.WhomToAsk(now_.mono);
  if (!holder.has_value()) return;
  std::string question;
  EncodeTopologyQuestion(epoch(), &question);
  SendTo(*holder == NodeId() ? view_.AnyAlive(&rng_) : *holder, std::move(question));
}

// The sender tries again if this one cannot be taken now.
void Node::TakeCopy(TopologyTransfer transfer) {
  const SnapshotSend& send = transfer.send;
  Replica* replica = groups_.Find(kTopologyGroup);
  DrainGroups();
  if (replica == nullptr || replica->self() != send.to || copy_is_written_) return;
  const LogIndex before = replica->checkpoint().index;
  replica->SnapshotArrived(send.from, send.term, send.checkpoint, now_.mono, groups_.output());
  if (replica->checkpoint().index != before) copy_.ReplaceCheckpoint(std::move(transfer.state));
  DrainGroups();
}

// Passes a proposal on until it is at the topology's primary. Those on the way may be wrong about who
// that is, so the proposer repeats it.
void Node::SendProposal(TopologyProposal proposal) {
  const Replica* replica = groups_.Find(kTopologyGroup);
  if (replica != nullptr && replica->role() == Role::kPrimary) {
    if (proposals_.size() < kProposalsMax) proposals_.push_back(std::move(proposal.command));
    return Hurry();
  }
  if (proposal.hops == 0) return;
  --proposal.hops;
  // The first to have a new epoch is its primary, as a rule.
  NodeId next = gossip_.board().epoch().holder;
  if (replica != nullptr && replica->primary().has_value()) next = replica->primary()->node;
  if (next == id() || !view_.IsAlive(next) || rng_.Chance(0.3)) next = view_.AnyAlive(&rng_);
  std::string payload;
  EncodeProposal(proposal, &payload);
  SendTo(next, std::move(payload));
}

void Node::Request(const TopologyCommand& proposal, GossipNow now) {
  now_ = now;
  if (requests_.size() < kProposalsMax) requests_.push_back({proposal, now.mono + kRequestUs});
  Hurry();
}

void Node::RepeatRequests() {
  std::erase_if(requests_, [&](const Pending& request) {
    return now_.mono >= request.until || !IsNews(topology(), request.command);
  });
  if (requests_.empty()) return;
  LookAgain(kRepeatUs);
  if (now_.mono < request_at_) return;
  request_at_ = now_.mono + kRepeatUs;
  for (const Pending& request : requests_) SendProposal({.command = request.command});
}

// If this node leads the topology group and nothing is under way there: what is decided then is
// decided by what all agree on.
void Node::Govern() {
  Replica* const replica = groups_.Find(kTopologyGroup);
  if (replica == nullptr || !replica->Established() || !copy_.IsSettled(*replica)) return;
  if (copy_.state().generation() < topology().generation()) return;  // it is about to be retired
  for (const TopologyCommand& command : Decide(*replica)) {
    if (replica->CanPropose() != Result::kOk) break;
    copy_.Propose(command, replica, now_.mono, groups_.output());
  }
  groups_.Flush(replica, now_.mono);
  proposals_.clear();
  if (!copy_.state().founded()) return;
  const auto wanted = WantedTopologyVoters(topology(), replica->membership());
  if (leader_.Approach(replica, wanted, now_.mono)) LookAgain(kRetryUs);
}

std::vector<TopologyCommand> Node::Decide(const Replica& replica) {
  if (!copy_.state().founded()) {
    const std::optional<BootstrapRecord>& record = bootstrap_.state().founded;
    return record.has_value() ? std::vector{record->command} : std::vector<TopologyCommand>();
  }
  // Whom nobody has heard of is as good as dead: it may have gone while everybody was down. So is a node
  // that keeps no writes.
  std::set<NodeId> unreachable;
  // Who is drained asks for its removal itself; the dead own what they are still meant to have.
  std::set<NodeId> owners;
  for (const auto& [id, known] : topology().nodes()) {
    const NodeHealth health = health_.Of(id);
    if (health >= NodeHealth::kFailing) unreachable.insert(id);
    // A dead node stays listed while a group may need it back, or its disk wants mending.
    const bool stays = known.status == NodeStatus::kDead &&
                       (health == NodeHealth::kFailing || health_.MayBeVoter(id));
    if (known.status == NodeStatus::kDraining || stays) owners.insert(id);
  }
  for (const Member& voter : replica.membership().voters) owners.insert(voter.node);
  const PlacementTable* const table = placement();
  for (int i = 0; table != nullptr && i < table->partition_count(); ++i) {
    const auto of_partition = table->owners(PartitionId(static_cast<uint16_t>(i)));
    owners.insert(of_partition.begin(), of_partition.end());
  }
  if (table != nullptr) owners.insert(table->witnesses().begin(), table->witnesses().end());
  std::vector<TopologyCommand> commands =
      keeper_.Decide(topology(), unreachable, owners, now_.mono);
  std::ranges::move(ForgetWordsOfGone(topology()), std::back_inserter(commands));
  // Of two proposals for the next version of a text only one is granted.
  std::set<std::string> named;
  for (TopologyCommand& proposal : proposals_) {
    if (!IsNews(topology(), proposal) ||
        (!proposal.name.empty() && !named.insert(proposal.name).second))
      continue;
    commands.push_back(std::move(proposal));
  }
  // Copies move once nobody comes or goes: a node that joins is active a moment later.
  if (!commands.empty() || placed_ == epoch()) return commands;
  const auto placement = NextPlacement(PolicyOf(topology()), topology());
  if (placement.has_value()) {
    commands.push_back(*placement);
  } else {
    placed_ = epoch();
  }
  return commands;
}

}  // namespace torc::cluster
