#include "cluster/topology_proposer.h"

#include <algorithm>

#include "cluster/placement/placement_witnesses.h"
#include "cluster/topology/metadata_record.h"
#include "cluster/wire/address_text.h"

namespace torc::cluster {
namespace {

constexpr size_t kProposalsMax = 256;
constexpr int64_t kRequestUs = 10'000'000;
// The wait before a proposal is repeated.
constexpr int64_t kRepeatUs = 200'000;

}  // namespace

TopologyNode OwnTopologyNode(const NodeSettings& settings, const ClusterView& view,
                             Incarnation incarnation) {
  TopologyNode self;
  self.id = view.self();
  self.incarnation = incarnation;
  NodeAddress address = settings.address;
  // Until a peer has told this node its host, the topology keeps the last one.
  if (const TopologyNode* const known = view.topology().Find(view.self());
      known != nullptr && address.host.empty()) {
    address.host = ParseAddress(known->address).value_or(address).host;
  }
  self.address = AddressText(address);
  self.zone = settings.zone;
  self.weight = settings.weight;
  return self;
}

void TopologyProposer::Request(const TopologyCommand& command) {
  if (requests_.size() < kProposalsMax) requests_.push_back({command, turn_->mono() + kRequestUs});
  turn_->Hurry();
}

void TopologyProposer::OnTopology(const TopologyState& before) {
  const TopologyNode* former = before.Find(groups_->node());
  const bool was_draining = former != nullptr && former->status == NodeStatus::kDraining &&
                            former->incarnation == groups_->incarnation();
  drained_ = view_->topology().Find(groups_->node()) == nullptr && (drained_ || was_draining);
}

void TopologyProposer::Propose(TopologyProposal proposal) {
  const Replica* replica = groups_->Find(kTopologyGroup);
  if (replica != nullptr && replica->role() == Role::kPrimary) {
    if (received_.size() < kProposalsMax) received_.push_back(std::move(proposal.command));
    return turn_->Hurry();
  }
  if (proposal.hops == 0) return;
  --proposal.hops;
  // The first node to have a new epoch is usually the topology group's leader.
  NodeId next = gossip_->board().epoch().holder;
  if (replica != nullptr && replica->primary().has_value()) next = replica->primary()->node;
  if (next == groups_->node() || !view_->IsAlive(next) || rng_->Chance(0.3))
    next = view_->AnyAlive(rng_);
  std::string payload;
  EncodeProposal(proposal, &payload);
  turn_->SendTo(next, std::move(payload));
}

void TopologyProposer::RepeatRequests() {
  std::erase_if(requests_, [&](const Pending& request) {
    return turn_->mono() >= request.until || !IsNews(view_->topology(), request.command);
  });
  if (requests_.empty()) return;
  turn_->LookAgain(kRepeatUs);
  for (Pending& request : requests_) {
    if (turn_->mono() < request.send_at) continue;
    request.send_at = turn_->mono() + kRepeatUs;
    Propose({.command = request.command});
  }
}

// Proposes this node's entry and metadata until the topology has them. A draining node proposes its
// removal once it has no replicas left.
void TopologyProposer::AskToJoinOrLeave() {
  const TopologyNode self = OwnTopologyNode(*settings_, *view_, groups_->incarnation());
  const TopologyNode* known = view_->topology().Find(groups_->node());
  // A node that was declared dead and removed while draining may still hold needed replicas.
  if (drained_) turn_->output().left |= groups_->replicas().empty();
  if (!view_->topology().founded() || drained_) return;
  // A node that was declared dead for its disk rejoins only when the disk takes writes again.
  const bool is_given_up = known == nullptr || known->status == NodeStatus::kDead;
  if (is_given_up && IsFailing(health_->condition().ailment)) return;
  const bool is_known = known != nullptr && known->incarnation == self.incarnation &&
                        known->address == self.address && known->zone == self.zone &&
                        known->status != NodeStatus::kDead;
  const bool is_in = is_known && known->status != NodeStatus::kDraining;
  const bool has_to_say = view_->topology().copies() == kCopiesBesideWitness &&
                          !IsSaid(view_->topology(), ReadsWitnesses(groups_->node()));
  const bool has_new_metadata =
      metadata_.has_value() && (!HasNodeMetadata(view_->topology(), groups_->node()) ||
                                NodeMetadataOf(view_->topology(), groups_->node()) != *metadata_);
  const bool has_new_weight = metadata_.has_value() && is_in && known->weight != self.weight;
  if (is_in && !has_to_say && !has_new_metadata && !has_new_weight) return;
  turn_->LookAgain(kRepeatUs);
  if (turn_->mono() < join_at_) return;
  join_at_ = turn_->mono() + kRepeatUs;
  using Kind = TopologyCommand::Kind;
  if (!is_known) Propose({.command = {.kind = Kind::kJoin, .nodes = {self}}});
  if (has_new_metadata) Propose({.command = ShowNodeMetadata(groups_->node(), *metadata_)});
  if (has_new_weight) Propose({.command = {.kind = Kind::kSetWeight, .nodes = {self}}});
  if (is_in && has_to_say) Propose({.command = ReadsWitnesses(groups_->node())});
  // Available keys follow their slots later, and a backup asks only members whether they have some.
  const bool is_empty = groups_->replicas().empty() && !health_->condition().has_available_keys;
  if (is_known && !is_in && is_empty) {
    Propose({.command = {.kind = Kind::kRemove, .nodes = {*known}}});
  }
}

}  // namespace torc::cluster
