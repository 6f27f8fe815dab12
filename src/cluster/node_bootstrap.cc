// Node: the cluster of the config file comes about, and nodes come to one that is there, or leave.

#include <algorithm>

#include "cluster/node.h"
#include "cluster/placement/placement_codec.h"
#include "cluster/placement/placement_witnesses.h"
#include "cluster/topology/topology_codec.h"
#include "cluster/wire/address_text.h"

namespace torc::cluster {
namespace {

// Before a node repeats that it wants to come or go.
constexpr int64_t kProposalUs = 200'000;
constexpr size_t kComplaintsMax = 64;
// Random bits of a cluster's id; the others are the milliseconds since 1970.
constexpr int kDrawBits = 20;

}  // namespace

TopologyNode Node::Self() const {
  TopologyNode self;
  self.id = id();
  self.incarnation = groups_.incarnation();
  NodeAddress address = settings_.address;
  // Until a peer has told this node its host, the topology keeps the last one.
  if (const TopologyNode* const known = topology().Find(id());
      known != nullptr && address.host.empty()) {
    address.host = ParseAddress(known->address).value_or(address).host;
  }
  self.address = AddressText(address);
  self.zone = settings_.zone;
  self.weight = settings_.weight;
  return self;
}

// What is known from the disk: a founder has the first topology, a voter perhaps a later one.
void Node::SetUpBootstrap(BootstrapState state) {
  Bootstrap::Options options;
  options.section = settings_.section;
  options.partition_count = settings_.partition_count;
  options.copies = settings_.copies;
  options.founders = FounderCount(settings_.initial.size());
  options.place = settings_.place.value_or(SIZE_MAX);
  options.self = Self();
  options.draw =
      (static_cast<uint64_t>(now_.wall.value()) << kDrawBits) + rng_.Below(1 << kDrawBits);
  bootstrap_ = Bootstrap(std::move(options), std::move(state));
  if (const std::optional<BootstrapRecord>& record = bootstrap_.state().founded) {
    BeginGroups(*record, false);
  }
  ReadCopy();
}

void Node::SetPlace(size_t place, GossipNow now) {
  now_ = now;
  if (settings_.place == place) return;
  settings_.place = place;
  SetUpBootstrap(bootstrap_.state());
  Hurry();
}

void Node::SetZone(const std::string& zone, GossipNow now) {
  if (settings_.zone == zone) return;
  now_ = now;
  settings_.zone = zone;
  Hurry();
}

void Node::Describe(const NodeMetadata& node_metadata, uint32_t weight, GossipNow now) {
  if (node_metadata_ == node_metadata && settings_.weight == weight) return;
  now_ = now;
  node_metadata_ = node_metadata;
  settings_.weight = weight;
  Hurry();
}

void Node::FoundAlone(GossipNow now) {
  now_ = now;
  if (founded() || !settings_.initial.empty()) return;
  settings_.initial = {settings_.address};
  SetPlace(0, now);
}

void Node::Take(BootstrapOutput output) {
  output_.save_bootstrap |= output.save;
  for (const BootstrapMessage& message : output.messages) {
    if (message.to >= settings_.initial.size()) continue;
    std::string payload;
    EncodeBootstrap(message, &payload);
    Send(NodeId(), settings_.initial[message.to], std::move(payload));
  }
  for (std::string& complaint : output.complaints) Complain(std::move(complaint));
  if (!output.founded.has_value()) return;
  BeginGroups(*output.founded, true);
  if (!health_.condition().is_diskless) return;
  Complain(
      "created anew, EMPTY: no node of an earlier cluster runs, and with cluster-durability none "
      "no key outlives the nodes");
}

// Attempts are repeated; what is wrong is said once.
void Node::Complain(std::string complaint) {
  const bool is_news = complained_.size() < kComplaintsMax && complained_.insert(complaint).second;
  if (is_news) output_.complaints.push_back(std::move(complaint));
}

// Begins what this node founds and has not begun. `afresh`: it hears of the bootstrap for the first
// time. Later it may have begun, and promised something, before it ended.
void Node::BeginGroups(const BootstrapRecord& record, bool afresh) {
  const TopologyCommand& command = record.command;
  const auto names_us = [&](const TopologyNode& node) {
    return node.id == id() && node.incarnation == groups_.incarnation();
  };
  if (std::ranges::none_of(command.nodes, names_us)) return;
  TopologyState founded;
  founded.Apply(command);
  TakeTopology(founded);
  BeginGroup(kTopologyGroup, record.voters, afresh);
  const std::optional<PlacementTable> table = DecodePlacement(command.bytes);
  if (!table.has_value()) return;
  for (int i = 0; i < table->partition_count(); ++i) {
    const PartitionId partition(static_cast<uint16_t>(i));
    Membership membership;
    for (const WantedOwner& owner : WantedOwners(*table, partition, founded)) {
      membership.voters.push_back({owner.node, owner.incarnation, 0});
    }
    BeginGroup(GroupId(partition.value()), membership, afresh);
  }
}

void Node::BeginGroup(GroupId group, const Membership& membership, bool afresh) {
  if (!membership.OnNode(id()).has_value() || groups_.Knows(group)) return;
  groups_.output()->store_steps.push_back({StoreStep::Kind::kClear, group, {}, {}, {}});
  groups_.Found(group, membership, now_.mono);
  if (!afresh) return;
  const bool stands = membership.voters.front().node == id();
  groups_.Find(group)->BeginAfresh(stands, now_.mono, groups_.output());
}

// A node finds its place in the list by dialling it and meeting itself. Gossip asks some of the
// list, and stops when one has answered.
void Node::LookForPlace() {
  if (founded() || settings_.place.has_value() || settings_.initial.empty()) return;
  LookAgain(kProposalUs);
  if (now_.mono < place_at_) return;
  place_at_ = now_.mono + kProposalUs;
  std::string question;
  EncodeTopologyQuestion(epoch(), &question);
  for (size_t i = 0; i < FounderCount(settings_.initial.size()); ++i) {
    Send(NodeId(), settings_.initial[i], question);
  }
}

// A node that the topology does not know as it is says so until it does. A drained one may go when
// no group needs it any more.
void Node::AskToJoinOrLeave() {
  const TopologyNode self = Self();
  const TopologyNode* known = topology().Find(id());
  // One that was given up while it was drained is still needed by what is here.
  if (drained_) output_.left |= groups_.replicas().empty();
  if (!founded() || drained_) return;
  // One that was given up for its disk comes back when that takes writes again.
  const bool is_given_up = known == nullptr || known->status == NodeStatus::kDead;
  if (is_given_up && IsFailing(health_.condition().ailment)) return;
  const bool is_known = known != nullptr && known->incarnation == self.incarnation &&
                        known->address == self.address && known->zone == self.zone &&
                        known->status != NodeStatus::kDead;
  const bool is_in = is_known && known->status != NodeStatus::kDraining;
  const bool has_to_say =
      topology().copies() == kCopiesBesideWitness && !IsSaid(topology(), ReadsWitnesses(id()));
  const bool has_new_node_metadata =
      node_metadata_.has_value() && NodeMetadataOf(topology(), id()) != *node_metadata_;
  const bool has_new_weight = node_metadata_.has_value() && is_in && known->weight != self.weight;
  if (is_in && !has_to_say && !has_new_node_metadata && !has_new_weight) return;
  LookAgain(kProposalUs);
  if (now_.mono < proposal_at_) return;
  proposal_at_ = now_.mono + kProposalUs;
  using Kind = TopologyCommand::Kind;
  if (!is_known) SendProposal({.command = {.kind = Kind::kJoin, .nodes = {self}}});
  if (has_new_node_metadata) SendProposal({.command = ShowNodeMetadata(id(), *node_metadata_)});
  if (has_new_weight) SendProposal({.command = {.kind = Kind::kSetWeight, .nodes = {self}}});
  if (is_in && has_to_say) SendProposal({.command = ReadsWitnesses(id())});
  if (is_known && !is_in && groups_.replicas().empty()) {
    SendProposal({.command = {.kind = Kind::kRemove, .nodes = {*known}}});
  }
}

}  // namespace torc::cluster
