#include "cluster/cluster_view.h"

#include <algorithm>
#include <map>
#include <utility>

#include "cluster/placement/placement_codec.h"
#include "cluster/raft/generation.h"
#include "cluster/topology/topology_voters.h"
#include "cluster/wire/address_text.h"

namespace torc::cluster {

void ClusterView::ReadTopology(const TopologyState& before) {
  if (!table_.has_value() || topology().placement() != before.placement())
    table_ = DecodePlacement(topology().placement());
  roles_ = NodeRoles(topology());
  readers_.Update(PolicyOf(topology()), NodesOfRole(topology(), NodeRole::kReader));
}

std::vector<NodeId> ClusterView::ReadersOf(PartitionId partition) const {
  if (!table_.has_value()) return {};
  std::vector<NodeId> readers = readers_.Of(partition);
  std::erase_if(readers, [&](NodeId id) {
    return Contains(table_->owners(partition), id) || table_->witness(partition) == id;
  });
  return readers;
}

bool ClusterView::IsWantedHere(GroupId group) const {
  if (group == kTopologyGroup) {
    const Replica* replica = groups_->Find(group);
    if (replica == nullptr || !topology().founded()) return true;
    if (!replica->primary().has_value()) return false;
    std::vector<NodeId> present;
    for (const Member& voter : replica->membership().voters) present.push_back(voter.node);
    return Contains(ChooseTopologyVoters(topology(), present), self());
  }
  const bool is_known =
      table_.has_value() && group.value() < static_cast<uint32_t>(table_->partition_count());
  const PartitionId partition = PartitionOfGroup(group);
  return !is_known || Contains(table_->owners(partition), self()) ||
         table_->witness(partition) == self() || Contains(ReadersOf(partition), self());
}

// A replica that is added again is a different Member. A committed membership that omits the member
// proves its removal if its version is at least the member's birth. Otherwise the member may have
// been added by a leader that could not commit the change: the leader of that or a later term knows
// that the change is void, but knows nothing about terms after its own.
bool ClusterView::IsFormer(const GroupMember& named) const {
  const Replica* replica = groups_->Find(named.group);
  if (replica == nullptr || replica->membership().Contains(named.member)) return false;
  if (GenerationOf(named.term) > GenerationOf(replica->term())) return false;
  const Membership& committed = replica->log().MembershipAt(replica->committed());
  // A replica that was just created does not know its group's members yet.
  if (committed.voters.empty() || committed.Contains(named.member)) return false;
  return named.member.birth <= committed.version ||
         (replica->Established() && named.term <= replica->term());
}

std::optional<NodeId> ClusterView::PrimaryOf(PartitionId partition) const {
  const std::optional<Announcement> announced = gossip_->board().Of(partition);
  const Replica* replica = groups_->Find(GroupId(partition.value()));
  // A witness leads only briefly, and serves no clients.
  const bool is_newer = replica != nullptr && replica->primary().has_value() &&
                        !replica->membership().IsWitness(*replica->primary()) &&
                        (!announced.has_value() || replica->term() >= announced->term);
  if (is_newer) return replica->primary()->node;
  if (announced.has_value()) {
    // An announcement that names this node is stale: no newer leader has announced itself yet.
    return announced->primary == self() ? std::nullopt : std::optional(announced->primary);
  }
  // In a new cluster not all announcements have arrived yet; the placement is a good guess.
  const bool is_placed = table_.has_value() && partition.value() < table_->partition_count();
  const NodeId first = is_placed ? table_->primary(partition) : NodeId();
  return first == NodeId() || first == self() ? std::nullopt : std::optional(first);
}

std::optional<NodeAddress> ClusterView::AddressOf(NodeId node) const {
  const int index = gossip_->members().Find(node);
  if (index != MemberTable::kNone) return gossip_->members().at(index).record.address;
  const TopologyNode* known = topology().Find(node);
  return known == nullptr ? std::nullopt : ParseAddress(known->address);
}

bool ClusterView::IsAlive(NodeId node) const {
  const int index = gossip_->members().Find(node);
  return index != MemberTable::kNone &&
         gossip_->members().at(index).record.state < MemberState::kDead;
}

NodeId ClusterView::AnyAlive(Rng* rng) const {
  std::vector<NodeId> alive;
  for (const GossipMember& member : gossip_->members().all()) {
    const bool is_other = member.record.id != self();
    if (is_other && member.record.state < MemberState::kDead) alive.push_back(member.record.id);
  }
  return alive.empty() ? NodeId() : alive[rng->Below(alive.size())];
}

std::vector<NodeView> ClusterView::Nodes() const {
  std::map<NodeId, NodeView> views;
  for (const auto& [id, node] : topology().nodes()) {
    NodeView& view = views[id];
    view = {.id = id, .incarnation = node.incarnation, .zone = node.zone, .weight = node.weight};
    view.status = node.status;
    view.state = MemberState::kDead;  // unless gossip knows better
    view.address = ParseAddress(node.address).value_or(NodeAddress());
  }
  for (const GossipMember& member : gossip_->members().all()) {
    NodeView& view = views[member.record.id];
    view.id = member.record.id;
    view.incarnation = member.record.incarnation;
    view.address = member.record.address;
    view.state = member.record.state;
  }
  std::vector<NodeView> nodes;
  nodes.reserve(views.size());
  for (auto& [id, view] : views) nodes.push_back(std::move(view));
  return nodes;
}

}  // namespace torc::cluster
