#include "node/shared/cluster_map.h"

#include <algorithm>
#include <charconv>
#include <iterator>
#include <unordered_map>

#include "base/hash.h"
#include "base/text.h"
#include "cluster/topology/version_record.h"
#include "cluster/wire/address_text.h"
#include "node/shared/cluster_options.h"

namespace torc::cluster {

namespace {

std::string_view StatusText(const std::optional<NodeStatus>& status) {
  if (!status.has_value()) return "unknown";
  switch (*status) {
    case NodeStatus::kJoining:
      return "joining";
    case NodeStatus::kActive:
      return "active";
    case NodeStatus::kDraining:
      return "draining";
    case NodeStatus::kDead:
      break;
  }
  return "dead";
}

bool HasVotedForTransferTarget(const Node& node, PartitionId partition) {
  const Replica* const replica = node.groups().Find(GroupId(partition.value()));
  const auto announced = node.gossip().board().Of(partition);
  return replica != nullptr && replica->role() == Role::kFollower && announced.has_value() &&
         replica->term() == announced->term + 1 && replica->state().vote.has_value() &&
         replica->leader_state().start() != LogIndex(0);
}

// A node that starts does not know its host until a peer has told it. Meanwhile its last one holds.
NodeAddress AddressOrLast(const Node& node, const NodeView& view) {
  const TopologyNode* const known = node.topology().Find(view.id);
  if (!view.address.host.empty() || known == nullptr) return view.address;
  return ParseAddress(known->address).value_or(view.address);
}

using Places = std::unordered_map<NodeId, uint16_t>;  // in a cluster map's nodes

void DrawPartition(const Node& node, const Places& places, PartitionId partition,
                   ClusterMap* cluster_map) {
  const auto place_of = [&](NodeId id) {
    const auto found = places.find(id);
    return found == places.end() ? ClusterMap::kNobody : found->second;
  };
  auto primary = node.PrimaryOf(partition);
  // Libraries give up on a map with a hole. Requests wait here until the transfer target is known.
  if (!primary.has_value() && HasVotedForTransferTarget(node, partition)) primary = node.id();
  uint16_t leader = primary.has_value() ? place_of(*primary) : ClusterMap::kNobody;
  // No client can be sent to a node that has just started, and whose host is not known here yet.
  if (leader != ClusterMap::kNobody && primary != node.id() &&
      cluster_map->nodes[leader].host.empty()) {
    leader = ClusterMap::kNobody;
  }
  cluster_map->primaries[partition.value()] = leader;
  std::vector<uint16_t>& replicas = cluster_map->replicas[partition.value()];
  replicas.clear();
  std::vector<NodeId> owners = node.view().ReadersOf(partition);
  std::ranges::copy(node.view().placement()->owners(partition), std::back_inserter(owners));
  for (const NodeId owner : owners) {
    const uint16_t place = place_of(owner);
    if (place != ClusterMap::kNobody && place != leader) replicas.push_back(place);
  }
  std::sort(replicas.begin(), replicas.end());
}

}  // namespace

std::optional<NodeId> IdOf(std::string_view name) {
  constexpr size_t kDigits = 16;
  uint64_t value = 0;
  std::from_chars(name.data(), name.data() + std::min(name.size(), kDigits), value, 16);
  if (NameOf(NodeId(value)) != name) return std::nullopt;
  return NodeId(value);
}

std::string NameOf(NodeId id) {
  const uint64_t value = id.value();
  const std::string_view bytes(reinterpret_cast<const char*>(&value), sizeof(value));
  const uint64_t more = HashBytes(bytes, 1);
  const auto last = static_cast<unsigned>(HashBytes(bytes, 2));
  return Format("%016llx%016llx%08x", static_cast<unsigned long long>(value),
                static_cast<unsigned long long>(more), last);
}

void RedrawGroups(const Node& node, std::span<const GroupId> groups, ClusterMap* cluster_map) {
  Places places;
  for (size_t i = 0; i < cluster_map->nodes.size(); ++i) {
    places[IdOf(cluster_map->nodes[i].name).value_or(NodeId())] = static_cast<uint16_t>(i);
  }
  for (const GroupId group : groups) {
    if (group.value() >= cluster_map->primaries.size()) continue;
    DrawPartition(node, places, PartitionOfGroup(group), cluster_map);
  }
}

ClusterMap BuildClusterMap(const Node& node) {
  ClusterMap cluster_map;
  cluster_map.founded = node.founded();
  cluster_map.epoch = node.epoch().value();
  cluster_map.own_id = node.id().value();
  cluster_map.version = VersionOf(node.topology());
  cluster_map.distance_us = node.gossip().members().FarthestUs();
  Places places;
  for (NodeView& view : node.Nodes()) {
    view.address = AddressOrLast(node, view);
    // One that was drained goes on talking until it is stopped.
    const bool is_stranger = node.founded() && !view.status.has_value() && view.id != node.id();
    if (is_stranger) continue;
    places[view.id] = static_cast<uint16_t>(cluster_map.nodes.size());
    const NodeMetadata node_metadata = NodeMetadataOf(node.topology(), view.id);
    cluster_map.nodes.push_back(
        {.name = NameOf(view.id),
         .host = view.address.host,
         .port = view.address.port,
         .tls_port = view.address.tls_port,
         .bus_port = view.address.bus_port,
         .myself = view.id == node.id(),
         .suspect = view.state == MemberState::kSuspect,
         .failed = view.state >= MemberState::kDead,
         .leaving = view.state == MemberState::kLeft,
         .member = view.status.has_value(),
         .status = StatusText(view.status),
         .zone = view.zone,
         .hostname = node_metadata.hostname,
         .client_ipv4 = node_metadata.client_ipv4,
         .client_ipv6 = node_metadata.client_ipv6,
         .client_port = node_metadata.client_port,
         .client_tls_port = node_metadata.client_tls_port,
         .replica_port = node_metadata.replica_port,
         .replica_tls_port = node_metadata.replica_tls_port,
         .id = view.id.value(),
         .standalone_port = node_metadata.standalone_port,
         .standalone_tls_port = node_metadata.standalone_tls_port,
         .sentinel_port = node_metadata.sentinel_port,
         .sentinel_tls_port = node_metadata.sentinel_tls_port,
         .version = node_metadata.version,
         .role = kNodeRoles[static_cast<size_t>(node.view().roles().Of(view.id))].name,
         .distance_us = node.gossip().members().DistanceUs(view.id)});
    if (view.id == node.id()) cluster_map.own_zone = view.zone;
  }
  const PlacementTable* const placement = node.view().placement();
  if (placement == nullptr) return cluster_map;
  cluster_map.partition_count = placement->partition_count();
  cluster_map.copies = placement->copies();
  cluster_map.primaries.resize(static_cast<size_t>(cluster_map.partition_count));
  cluster_map.replicas.resize(cluster_map.primaries.size());
  for (int i = 0; i < cluster_map.partition_count; ++i) {
    DrawPartition(node, places, PartitionId(static_cast<uint16_t>(i)), &cluster_map);
  }
  return cluster_map;
}

std::vector<std::string> NewsOf(const ClusterMap& before, const ClusterMap& after) {
  std::vector<std::string> news;
  const auto add = [&news](const ClusterNodeView& node, std::string_view what) {
    news.push_back(Format("node %s:%d (%.8s) %s", node.host.c_str(), static_cast<int>(node.port),
                          node.name.c_str(), std::string(what).c_str()));
  };
  const auto find = [](const ClusterMap& cluster_map, const std::string& name) {
    return std::find_if(cluster_map.nodes.begin(), cluster_map.nodes.end(),
                        [&](const ClusterNodeView& node) { return node.name == name; });
  };
  if (!before.founded && after.founded) {
    news.push_back(Format("this node belongs to a cluster of %zu nodes", after.nodes.size()));
    return news;
  }
  if (before.founded && after.version != before.version)
    news.push_back(Format("the cluster's version is now %d", static_cast<int>(after.version)));
  for (const ClusterNodeView& node : after.nodes) {
    const auto known = find(before, node.name);
    const bool was_member = known != before.nodes.end() && known->member;
    if (node.myself || !after.founded) continue;
    if (!was_member && node.member) add(node, "has joined");
    if (!was_member) continue;
    if (!known->failed && node.failed) add(node, "is out of reach: others lead what it led");
    if (known->failed && !node.failed) add(node, "is back");
    if (known->status != "draining" && node.status == "draining") add(node, "is being drained");
    if (!node.member) add(node, "has left the cluster");
  }
  for (const ClusterNodeView& node : before.nodes) {
    if (node.member && find(after, node.name) == after.nodes.end()) {
      add(node, "has left the cluster");
    }
  }
  return news;
}

}  // namespace torc::cluster
