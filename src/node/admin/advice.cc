#include "node/admin/advice.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "base/text.h"
#include "cluster/placement/placement_witnesses.h"

namespace torc::cluster {
namespace {

std::string AddressAsListed(const NodeAddress& address) {
  return address.host + ":" + std::to_string(address.port);
}

std::string AmissWithoutSeeds(const std::vector<NodeView>& nodes) {
  if (nodes.size() > 1) {
    return "the nodes that have met form no cluster yet. CLUSTER ADDSLOTSRANGE 0 16383 at one of "
           "them creates it";
  }
  return "this node belongs to no cluster. Set cluster-nodes or cluster-join, or use redis-cli "
         "--cluster create or add-node; CLUSTER ADDSLOTSRANGE 0 16383 creates a cluster of this "
         "node alone";
}

std::string AmissBeforeBootstrap(const Node& node, const Advice::Configured& configured) {
  if (configured.seeds.empty()) return AmissWithoutSeeds(node.Nodes());
  std::string missing;
  std::map<NodeId, NodeAddress> found;
  for (const auto& [address, id] : configured.seeds) {
    if (!id.has_value()) {
      missing += (missing.empty() ? "" : ", ") + AddressAsListed(address);
    } else if (!found.emplace(*id, address).second && configured.founds) {
      return AddressAsListed(found[*id]) + " and " + AddressAsListed(address) +
             " in cluster-nodes are the same node: list each node once";
    }
  }
  if (!missing.empty()) {
    return "waiting for " + missing +
           ". Start them, and see that their names resolve and their bus ports (port + 10000) are "
           "open";
  }
  if (!configured.founds) {
    return "the nodes of cluster-join answer, but this one has not joined. Unless a line above "
           "says why, they belong to no cluster: a new one is created by cluster-nodes";
  }
  return "all nodes of cluster-nodes answer, but this one is in no cluster. Unless a line above "
         "says why, cluster-nodes differs between them: each needs the same list in the same order";
}

// Returns an address that two live nodes announce, or "". Clients would be sent there for the slots
// of both.
std::string SharedAddress(const Node& node, const std::vector<NodeView>& nodes) {
  std::set<std::string> taken;
  for (const NodeView& view : nodes) {
    const bool is_alive = view.status.has_value() && view.state == MemberState::kAlive;
    const NodeMetadata node_metadata = NodeMetadataOf(node.topology(), view.id);
    std::string text = AddressAsListed(view.address);
    const std::string seen_by_clients =
        Format("%s %d %d %d ", text.c_str(), view.address.tls_port, node_metadata.client_port,
               node_metadata.client_tls_port) +
        node_metadata.hostname + " " + node_metadata.client_ipv4 + " " + node_metadata.client_ipv6;
    if (is_alive && !taken.insert(seen_by_clients).second) return text;
  }
  return "";
}

std::string AmissInSites(const Node& node, const Advice::Configured& configured) {
  const TopologyState& topology = node.topology();
  const NodeRoles& roles = node.view().roles();
  if (NodeMetadataOf(topology, node.id()).role != roles.Of(node.id())) {
    return "cluster-node-role has no effect while a node runs a release without it, or no full "
           "node is left";
  }
  if (roles.Of(node.id()) == NodeRole::kWitness && topology.copies() != kCopiesBesideWitness) {
    return "this node is a witness, but votes on no key: that takes a cluster with cluster-copies "
           "2";
  }
  for (const std::string& zone : configured.leader_zones) {
    const auto may_lead = [&](const auto& item) {
      return item.second.zone == zone && roles.IsFull(item.first);
    };
    if (!zone.empty() && std::ranges::none_of(topology.nodes(), may_lead)) {
      return "cluster-leader-zones names '" + zone +
             "', which is the cluster-zone of no full node. Blanks separate the zones";
    }
  }
  return "";
}

std::string Amiss(const Node& node, const Advice::Configured& configured) {
  if (!node.founded()) return AmissBeforeBootstrap(node, configured);
  if (const std::string address = SharedAddress(node, node.Nodes()); !address.empty()) {
    return "several nodes announce " + address +
           ". Behind mapped ports each needs cluster-announce-ip, cluster-announce-port and "
           "cluster-announce-bus-port";
  }
  if (configured.copies != node.topology().copies()) {
    return Format(
        "cluster-copies is %u here, but has no effect: the cluster was created with %u, and keeps "
        "that number",
        configured.copies, node.topology().copies());
  }
  if (std::string amiss = AmissInSites(node, configured); !amiss.empty()) return amiss;
  const auto differs = [&](const auto& field) {
    const NodeReport* const own = node.health().ReportOf(node.id());
    return std::ranges::any_of(node.health().live(), [&](NodeId id) {
      const NodeReport* const report = node.health().ReportOf(id);
      return report != nullptr && report->*field != own->*field;
    });
  };
  if (differs(&NodeReport::is_diskless)) {
    return "some nodes have cluster-durability none, and others have disks. A partition survives "
           "the restart of all nodes only if most of its copies are on disks: set the same on all "
           "nodes";
  }
  if (differs(&NodeReport::on_quorum_loss)) {
    return "cluster-on-quorum-loss differs between the nodes, so the most careful choice holds "
           "(wait, then empty): set the same on all nodes";
  }
  return "";
}

}  // namespace

std::optional<std::string> Advice::Look(const Node& node, const Configured& configured,
                                        MonoUs now) {
  constexpr int64_t kAdviceLookUs = 2'000'000;
  look_at_ = now + kAdviceLookUs;
  const std::string before = std::exchange(amiss_, Amiss(node, configured));
  const bool lasts = !amiss_.empty() && amiss_ == before;
  if (std::exchange(is_said_, lasts) || !lasts) return std::nullopt;
  return amiss_;
}

std::optional<std::string> Advice::NoteMembership(const Node& node, bool began_in_cluster) {
  if (!node.founded() || !began_in_cluster) return std::nullopt;
  const bool is_outside = node.topology().Find(node.id()) == nullptr;
  // An outdated topology may predate this node's join.
  if (is_outside && node.epoch() < node.gossip().board().epoch().epoch) return std::nullopt;
  if (!std::exchange(was_outside_, is_outside) || is_outside) return std::nullopt;
  return "this node was not a member when it started, as after CLUSTER DRAIN or when it has been "
         "replaced. Every node that starts asks to join, so it has joined again and gets a share "
         "of the keys. To keep it out, drain it and leave it stopped";
}

}  // namespace torc::cluster
