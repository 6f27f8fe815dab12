// Consensus: what operators want of the cluster, and the texts that all nodes have in common.
//
// `redis-cli --cluster create` founds a cluster of nodes that were given no list. It gives each some
// slots and makes all but the first meet the first. That one has slots, meets nobody and is met: it
// founds, alone; the others join, and the cluster places slots and copies by itself. A node that is
// given all slots founds at once.

#include <algorithm>
#include <utility>

#include "base/key_slot.h"
#include "base/log.h"
#include "node/driver/boot_clock.h"
#include "node/driver/cluster_map.h"
#include "node/driver/consensus.h"
#include "node/driver/messages.h"

namespace torc::cluster {
namespace {

constexpr int64_t kLookUs = 100'000;
// Gossip brings a newer epoch within so many looks.
constexpr int kCurrentLooks = 4;
constexpr int64_t kCatchUpUs = 30'000'000;

// The first address of `bind`, if it names this machine; else empty, which tells clients to keep theirs.
std::string OnlyHostOf(const std::vector<std::string>& bind) {
  const std::string first = bind.empty() ? "*" : bind[0];
  const bool is_one = first.find('*') == std::string::npos && first != "0.0.0.0" && first != "::";
  return is_one && !first.starts_with('-') ? first : "";
}

bool IsAllCommitted(const Replica* replica) {
  return replica == nullptr || replica->committed() == replica->log().last_index();
}

}  // namespace

bool Consensus::LookAtOperators(GossipNow now) {
  parts_.shared_state->partitions_moving = node_->MovingCount();
  bool asked = false;
  if (texts_are_unsure_ && IsAllCommitted(node_->groups().Find(kTopologyGroup))) {
    texts_are_unsure_ = false;
    texts_.ForgetBeginning();
    texts_epoch_ = Epoch();
  }
  const bool is_new = texts_epoch_ != node_->epoch();
  if (const auto news =
          is_new ? advice_.NoteMembership(*node_, identity_.cluster_id != 0) : std::nullopt) {
    Log(LogLevel::kWarning, "Cluster: %s", news->c_str());
  }
  if (texts_.busy() || is_new) asked = LookAtTexts(now.mono);
  if (is_new || now.mono >= operators_at_) asked |= LookAtPolicy(now);
  if (now.mono < operators_at_) return asked;
  operators_at_ = now.mono + kLookUs;
  DescribeSelf(now);
  if (!node_->founded() && now.mono >= join_at_) {
    join_at_ = now.mono + 10 * kLookUs;
    for (const NodeAddress& address : joined_) node_->Meet(address, now);
  }
  if (advice_.IsDue(now.mono)) Advise(now.mono);
  LookAtUserEdits(now.mono);
  PublishLinks();
  PublishClusterId();
  PublishMoves(now.mono);
  KeepChanges();
  // Its available keys go to their new owners by themselves.
  if (has_left_ && !said_left_ && !parts_.available->has_items()) {
    said_left_ = true;
    Log(LogLevel::kNotice,
        "Cluster: this node was drained and has left the cluster: it may be stopped. It stays out "
        "while it runs; to add it again, start it without its clusterdir");
  }
  LookAtHealth(now);
  if (FoundsByClaims()) node_->FoundAlone(now);
  return true;
}

bool Consensus::FoundsByClaims() const {
  if (claims_.empty() || node_->founded() || !joined_.empty()) return false;
  std::vector<bool> is_claimed(kSlotCount);
  for (const auto& [first, last] : claims_) {
    std::fill(is_claimed.begin() + first, is_claimed.begin() + last + 1, true);
  }
  const bool is_met = !has_met_ && !bus_->OwnHost().empty() && node_->Nodes().size() > 1;
  return is_met || std::find(is_claimed.begin(), is_claimed.end(), false) == is_claimed.end();
}

void Consensus::Advise(MonoUs now) {
  Advice::Configured configured{.seeds = {},
                                .founds = !listed_.empty(),
                                .has_joins = !joined_.empty(),
                                .copies = static_cast<uint32_t>(parts_.options->copies)};
  for (const NodeAddress& seed : configured.founds ? listed_ : joined_) {
    configured.seeds.push_back({seed, bus_->NodeAt(seed)});
  }
  if (const auto advice = advice_.Look(*node_, configured, now)) {
    Log(LogLevel::kWarning, "Cluster: %s", advice->c_str());
  }
}

bool Consensus::LookAtTexts(MonoUs now) {
  texts_epoch_ = node_->epoch();
  ClusterMetadata::Output output;
  texts_.Look(node_->topology(), now, &output);
  for (const TopologyCommand& proposal : output.proposals) node_->Request(proposal, Now());
  for (SharedChange& change : output.changes) {
    ToShard message{.kind = ToShard::Kind::kText};
    message.change = std::make_unique<SharedChange>(std::move(change));
    messages_[0].push_back(std::move(message));
  }
  const auto tell = [this](const std::vector<ClusterMetadata::Waiting>& all, ToShard::Kind kind) {
    for (const ClusterMetadata::Waiting& waiting : all) {
      messages_[waiting.shard].push_back({.kind = kind, .number = waiting.number});
    }
  };
  tell(output.kept, ToShard::Kind::kTextKept);
  tell(output.failed, ToShard::Kind::kTextFailed);
  uint64_t bytes = 0;
  for (const auto& [name, text] : node_->topology().policies()) bytes += name.size() + text.size();
  parts_.shared_state->text_bytes = bytes;
  if (texts_.busy()) tick_at_ = std::min(tick_at_, now + kLookUs);
  return !output.proposals.empty();
}

bool Consensus::HasCurrentTopology() const {
  const auto& members = node_->topology().nodes();
  const auto connected = std::ranges::count_if(members, [this](const auto& member) {
    return member.first == node_->id() || bus_->Connected(member.first);
  });
  return node_->founded() && static_cast<size_t>(connected) >= MajorityOf(members.size()) &&
         node_->gossip().board().epoch().epoch <= node_->epoch() && !texts_are_unsure_;
}

void Consensus::LookAtUserEdits(MonoUs now) {
  if (!parts_.user_edits_shared) return;
  if (current_looks_ < kCurrentLooks) {
    current_looks_ = HasCurrentTopology() ? current_looks_ + 1 : 0;
    if (current_looks_ < kCurrentLooks) return;
    LookAtTexts(now);  // the shards have the users that the edits are merged with
    const UserEdits::Outcome outcome = texts_.ShareEdits(node_->topology(), now);
    for (const std::string& line : outcome.notices) {
      Log(LogLevel::kNotice, "Cluster: %s", line.c_str());
    }
    for (const std::string& line : outcome.warnings) {
      Log(LogLevel::kWarning, "Cluster: %s", line.c_str());
    }
  }
  if (texts_.has_shared_edits()) std::exchange(parts_.user_edits_shared, nullptr)();
}

void Consensus::SetStatus(NodeId id, NodeStatus status) {
  const TopologyNode* const known = node_->topology().Find(id);
  if (known == nullptr) return;
  TopologyCommand command{.kind = TopologyCommand::Kind::kSetStatus};
  command.nodes = {*known};
  command.nodes[0].status = status;
  node_->Request(command, Now());
}

void Consensus::Do(const AdminRequest& proposal) {
  const NodeId node = IdOf(proposal.node).value_or(NodeId());
  switch (proposal.kind) {
    case AdminRequest::Kind::kMeet:
      has_met_ = true;
      gate_.AddSeed({.host = proposal.host, .bus_port = proposal.bus_port, .port = proposal.port});
      return node_->Meet(
          {.host = proposal.host, .bus_port = proposal.bus_port, .port = proposal.port}, Now());
    case AdminRequest::Kind::kDrain:
      return SetStatus(node, NodeStatus::kDraining);
    case AdminRequest::Kind::kRest:
      rests_ = true;
      return;
    case AdminRequest::Kind::kStay:
      if (node == node_->id()) rests_ = false;
      return SetStatus(node, NodeStatus::kActive);
    case AdminRequest::Kind::kForget:
      return SetStatus(node, NodeStatus::kDead);
    case AdminRequest::Kind::kClaim:
      claims_.emplace_back(proposal.first, proposal.last);
      return PublishClusterMap();
    case AdminRequest::Kind::kCount:
      return checks_->Count(proposal.count, BootNow());
    case AdminRequest::Kind::kPolicy:
      return node_->Request(ProposalFor(proposal.policy), Now());
    case AdminRequest::Kind::kRepair:
      if (parts_.available->policy() != nullptr) parts_.available->RepairNow();
      return;
    case AdminRequest::Kind::kRecover:
      return ConfirmRecovery(proposal.token);
    case AdminRequest::Kind::kUnclaim:
      claims_.clear();
      return PublishClusterMap();
  }
}

void Consensus::DescribeSelf(GossipNow now) {
  const NodeAddress known = node_->AddressOf(node_->id()).value_or(NodeAddress());
  NodeAddress address = OwnAddress();
  // A node that is not in the list of the config file learns from its peers how it is reached.
  if (address.host.empty()) address.host = known.host.empty() ? bus_->OwnHost() : known.host;
  // One that is given slots may stay alone.
  if (address.host.empty() && !claims_.empty()) address.host = OnlyHostOf(parts_.bind);
  if (address != known) node_->SetAddress(address, now);
  node_->SetZone(settings_.cluster.zone, now);
  NodeMetadata node_metadata = settings_.cluster.node_metadata;
  if (node_metadata.replica_port == 0) node_metadata.replica_port = parts_.options->replica_port;
  if (node_metadata.replica_tls_port == 0)
    node_metadata.replica_tls_port = parts_.options->replica_tls_port;
  const size_t limit = settings_.memory_limit_bytes;
  const size_t memory_bytes = limit != 0 ? limit : settings_.machine_memory_bytes;
  node_metadata.memory_mb = static_cast<uint32_t>(std::min<size_t>(memory_bytes >> 20, UINT32_MAX));
  // A node that stops in order leaves node metadata that says it rests. It stays until the shards have applied what they missed, or clients would wait for that.
  if (started_at_.has_value()) {
    const MonoUs behind_at =
        std::max(*started_at_, MonoUs(parts_.shared_state->behind_at_us.load()));
    if (now.mono > std::min(behind_at + 2 * kLookUs, *started_at_ + kCatchUpUs))
      started_at_.reset();
  }
  node_metadata.rests = rests_ || leave_asked_ || OwnAilment(now.mono) != Ailment::kNone;
  // One that does not vote on the topology has none at first, but is no newcomer.
  const bool is_new = node_->founded() ? node_->joining() : node_->groups().replicas().empty();
  if (!started_at_.has_value() || is_new || node_metadata.rests) {
    node_->Describe(node_metadata, static_cast<uint32_t>(settings_.cluster.weight), now);
  }
  if (cluster_map_.endpoint_type != settings_.cluster.endpoint_type) PublishClusterMap();
  const bool is_at_rest = rests_ && std::ranges::none_of(trackers_, &ProposalTracker::leading);
  if (is_at_rest != std::exchange(said_rests_, is_at_rest) && is_at_rest) {
    Log(LogLevel::kNotice, "Cluster: others lead all that this node led: it may be restarted");
  }
}

void Consensus::PublishLinks() {
  std::vector<ClusterLinkView> links;
  for (const BusLink& link : bus_->Links()) {
    links.push_back({.node = NameOf(link.node),
                     .to = link.dialled,
                     .created_unix_ms = link.created.value(),
                     .send_buffer_allocated_bytes = link.send_buffer_allocated_bytes,
                     .send_buffer_used_bytes = link.send_buffer_used_bytes});
  }
  parts_.shared_state->links.Set(std::move(links));
}

void Consensus::KeepChanges() {
  ChangeHistory& changes = parts_.shared_state->changes;
  changes.Configure(node_->topology().cluster_id(),
                    static_cast<size_t>(settings_.cluster.changes_memory_bytes));
  for (size_t i = 0; changes.is_on() && i < trackers_.size(); ++i) {
    const PartitionId partition = trackers_[i].partition();
    changes.Follow(partition, node_->groups().Find(GroupId(partition.value())));
  }
}

void Consensus::SetTls(const TlsContext* tls) {
  loop_->Post([this, tls] { bus_->SetTls(tls); });
}

}  // namespace torc::cluster
