// Consensus: what operators want of the cluster, and what the node says of itself.
//
// `redis-cli --cluster create` founds a cluster of nodes that were given no list. It gives each some
// slots and makes all but the first meet the first. That one has slots, meets nobody and is met: it
// founds, alone; the others join, and the cluster places slots and copies by itself. A node that is
// given all slots founds at once.

#include <algorithm>
#include <utility>

#include "base/key_slot.h"
#include "base/log.h"
#include "cluster/distances.h"
#include "cluster/topology/drain_guard.h"
#include "cluster/topology/version_record.h"
#include "node/consensus/consensus.h"
#include "node/shared/cluster_map.h"
#include "node/wire/messages.h"

namespace torc::cluster {
namespace {

constexpr int64_t kLookUs = 100'000;
constexpr int64_t kCatchUpUs = 30'000'000;

// The first address of `bind`, if it names this machine; else empty, which tells clients to keep theirs.
std::string OnlyHostOf(const std::vector<std::string>& bind) {
  const std::string first = bind.empty() ? "*" : bind[0];
  const bool is_one = first.find('*') == std::string::npos && first != "0.0.0.0" && first != "::";
  return is_one && !first.starts_with('-') ? first : "";
}

}  // namespace

bool Consensus::LookAtOperators(GossipNow now) {
  context_.shared_state->partitions_moving = context_.node->MovingCount();
  bool asked = false;
  metadata_.NoteCommitted();
  const bool is_new = metadata_.has_new_topology();
  if (const auto news = is_new ? advice_.NoteMembership(*context_.node, identity_.cluster_id != 0)
                               : std::nullopt) {
    Log(LogLevel::kWarning, "Cluster: %s", news->c_str());
  }
  // First, so that CHANGES has a definition when its client gets the reply.
  if (is_new) context_.shared_state->changes.FollowDefinitions(context_.node->topology());
  if (metadata_.busy() || is_new) asked = metadata_.Look(now.mono);
  if (is_new || now.mono >= operators_at_) asked |= available_.LookAtPolicy(now);
  if (now.mono < operators_at_) return asked;
  operators_at_ = now.mono + kLookUs;
  DescribeSelf(now);
  if (!context_.node->founded() && now.mono >= join_at_) {
    join_at_ = now.mono + 10 * kLookUs;
    for (const NodeAddress& address : addresses_.joined())
      context_.node->TellGossip(GossipMeet{address}, now);
  }
  if (advice_.IsDue(now.mono)) Advise(now.mono);
  metadata_.LookAtUserEdits(now.mono);
  seed_.Look(now);
  PublishLinks();
  PublishClusterId();
  drivers_.UpdatePeers();
  mover_->PublishProgress(now.mono);
  KeepChanges();
  // It may have taken writes for others since it asked to leave.
  if (has_left_ && !said_left_ && context_.available->size_bytes() == 0) {
    said_left_ = true;
    Log(LogLevel::kNotice,
        "Cluster: this node was drained and has left the cluster: it may be stopped. It stays out "
        "while it runs; to add it again, start it without its clusterdir");
  }
  load_.Look(now);
  LookAtHealth(now);
  if (FoundsByClaims()) context_.node->FoundAlone(now);
  return true;
}

bool Consensus::FoundsByClaims() const {
  if (claims_.empty() || context_.node->founded() || !addresses_.joined().empty()) return false;
  std::vector<bool> is_claimed(kSlotCount);
  for (const auto& [first, last] : claims_) {
    std::fill(is_claimed.begin() + first, is_claimed.begin() + last + 1, true);
  }
  const bool is_met =
      !has_met_ && !context_.bus->OwnHost().empty() && context_.node->Nodes().size() > 1;
  return is_met || std::find(is_claimed.begin(), is_claimed.end(), false) == is_claimed.end();
}

void Consensus::Advise(MonoUs now) {
  Advice::Configured configured{.seeds = {},
                                .founds = !addresses_.listed().empty(),
                                .copies = static_cast<uint32_t>(context_.options->copies),
                                .leader_zones = context_.settings.cluster.leader_zones};
  for (const NodeAddress& seed : configured.founds ? addresses_.listed() : addresses_.joined()) {
    configured.seeds.push_back({seed, context_.bus->NodeAt(seed)});
  }
  if (const auto advice = advice_.Look(*context_.node, configured, now)) {
    Log(LogLevel::kWarning, "Cluster: %s", advice->c_str());
  }
}

void Consensus::SetStatus(const AdminRequest& request, NodeStatus status) {
  const NodeId id = IdOf(request.node).value_or(NodeId());
  const TopologyNode* const known = context_.node->topology().Find(id);
  if (known == nullptr) return;
  TopologyCommand command{.kind = TopologyCommand::Kind::kSetStatus};
  command.nodes = {*known};
  command.nodes[0].status = status;
  if (request.is_guarded) MarkGuarded(&command);
  context_.node->Request(command, context_.Now());
}

void Consensus::Do(const AdminRequest& request) {
  switch (request.kind) {
    case AdminRequest::Kind::kMeet:
      has_met_ = true;
      gate_.AddSeed({.host = request.host, .bus_port = request.bus_port, .port = request.port});
      return context_.node->TellGossip(
          GossipMeet{{.host = request.host, .bus_port = request.bus_port, .port = request.port}},
          context_.Now());
    case AdminRequest::Kind::kDrain:
      return SetStatus(request, NodeStatus::kDraining);
    case AdminRequest::Kind::kRest:
      rests_ = true;
      return;
    case AdminRequest::Kind::kStay:
      if (IdOf(request.node) == context_.node->id()) rests_ = false;
      return SetStatus(request, NodeStatus::kActive);
    case AdminRequest::Kind::kForget:
      return SetStatus(request, NodeStatus::kDead);
    case AdminRequest::Kind::kClaim:
      claims_.emplace_back(request.first, request.last);
      return PublishClusterMap();
    case AdminRequest::Kind::kCount:
      return checks_->Count(request.count, context_.Mono());
    case AdminRequest::Kind::kPolicy:
      return context_.node->Request(ProposalFor(request.policy), context_.Now());
    case AdminRequest::Kind::kRepair:
      return context_.available->Order([](VnodeOrders& orders) { ++orders.repairs; });
    case AdminRequest::Kind::kRecover:
      return ConfirmRecovery(request.token);
    case AdminRequest::Kind::kUnclaim:
      claims_.clear();
      return PublishClusterMap();
  }
}

void Consensus::DescribeSelf(GossipNow now) {
  const NodeAddress known = context_.node->AddressOf(context_.node->id()).value_or(NodeAddress());
  NodeAddress address = addresses_.OwnAddress();
  // A node that is not in the list of the config file learns from its peers how it is reached.
  if (address.host.empty())
    address.host = known.host.empty() ? context_.bus->OwnHost() : known.host;
  // One that is given slots may stay alone.
  if (address.host.empty() && !claims_.empty()) address.host = OnlyHostOf(context_.bind);
  if (address != known) context_.node->SetAddress(address, now);
  context_.node->SetZone(context_.settings.cluster.zone, now);
  NodeMetadata node_metadata = context_.settings.cluster.node_metadata;
  if (node_metadata.replica_port == 0) node_metadata.replica_port = context_.options->replica_port;
  if (node_metadata.replica_tls_port == 0)
    node_metadata.replica_tls_port = context_.options->replica_tls_port;
  node_metadata.standalone_port = context_.options->standalone_port;
  node_metadata.standalone_tls_port = context_.options->standalone_tls_port;
  node_metadata.sentinel_port = context_.options->sentinel_port;
  node_metadata.sentinel_tls_port = context_.options->sentinel_tls_port;
  const size_t limit = context_.settings.memory_limit_bytes;
  const size_t memory_bytes = limit != 0 ? limit : context_.settings.machine_memory_bytes;
  node_metadata.memory_mb = static_cast<uint32_t>(std::min<size_t>(memory_bytes >> 20, UINT32_MAX));
  // A node that stops in order leaves node metadata that says it rests. It stays until the shards have applied what they missed, or clients would wait for that.
  if (started_at_.has_value()) {
    const MonoUs behind_at =
        std::max(*started_at_, MonoUs(context_.shared_state->behind_at_us.load()));
    if (now.mono > std::min(behind_at + 2 * kLookUs, *started_at_ + kCatchUpUs))
      started_at_.reset();
  }
  node_metadata.moved = EncodeMovedPartitions(drivers_.moved());
  node_metadata.heal_after_s = static_cast<uint32_t>(HealAfterS(context_.settings.cluster));
  node_metadata.version =
      std::max(static_cast<ClusterVersion>(context_.settings.cluster.version_max),
               RecordedVersion(context_.node->topology()));
  node_metadata.lead_priority = LeadPriorityOf(context_.settings.cluster);
  if (is_remote_ != IsRemote(context_.node->view(), context_.node->gossip(), is_remote_)) {
    is_remote_ = !is_remote_;
    Log(LogLevel::kWarning, "Cluster: %s",
        is_remote_ ? "all other zones take more than half a second to answer: this node leaves the "
                     "lead to them. Check its site's network"
                   : "this node may lead again");
  }
  node_metadata.rests =
      rests_ || leave_asked_ || is_remote_ || OwnAilment(now.mono) != Ailment::kNone;
  // One that does not vote on the topology has none at first, but is no newcomer.
  const TopologyNode* const listed = context_.node->topology().Find(context_.node->id());
  const bool is_new = context_.node->founded()
                          ? listed == nullptr || listed->status == NodeStatus::kJoining
                          : context_.node->groups().replicas().empty();
  if (!started_at_.has_value() || is_new || node_metadata.rests) {
    context_.node->Describe(node_metadata, static_cast<uint32_t>(context_.settings.cluster.weight),
                            now);
  }
  if (context_.cluster_map.endpoint_type != context_.settings.cluster.endpoint_type ||
      context_.cluster_map.master_names != context_.settings.cluster.master_names) {
    PublishClusterMap();
  }
  const bool is_at_rest =
      rests_ && std::ranges::none_of(context_.trackers, &ProposalTracker::leading);
  if (is_at_rest != std::exchange(said_rests_, is_at_rest) && is_at_rest) {
    Log(LogLevel::kNotice, "Cluster: others lead all that this node led: it may be restarted");
  }
}

void Consensus::PublishLinks() {
  std::vector<ClusterLinkView> links;
  for (const BusLink& link : context_.bus->Links()) {
    links.push_back({.node = NameOf(link.node),
                     .to = link.dialled,
                     .created_unix_ms = link.created.value(),
                     .send_buffer_allocated_bytes = link.send_buffer_allocated_bytes,
                     .send_buffer_used_bytes = link.send_buffer_used_bytes});
  }
  context_.shared_state->links.Set(std::move(links));
}

void Consensus::KeepChanges() {
  ChangeHistory& changes = context_.shared_state->changes;
  changes.Configure(context_.node->topology().cluster_id(),
                    static_cast<size_t>(context_.settings.cluster.changes_memory_bytes));
  changes.FollowDefinitions(context_.node->topology());
  for (size_t i = 0; changes.is_on() && i < context_.trackers.size(); ++i) {
    const PartitionId partition = context_.trackers[i].partition();
    changes.Follow(partition, context_.node->groups().Find(GroupId(partition.value())));
  }
}

}  // namespace torc::cluster
