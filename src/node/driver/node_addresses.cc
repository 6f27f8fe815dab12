#include "node/driver/node_addresses.h"

#include <algorithm>

#include "base/log.h"
#include "cluster/topology/topology_codec.h"

namespace torc::cluster {

std::vector<NodeAddress> AddressesOf(const std::vector<std::string>& words, int64_t bus_port) {
  std::vector<NodeAddress> addresses;
  for (const std::string& word : words) {
    if (!word.empty()) addresses.push_back(*ParseNodeAddress(word, bus_port));
  }
  return addresses;
}

uint16_t NodeAddresses::ReadOptions() {
  const int64_t beside_clients =
      (context_->client_port != 0 ? context_->client_port : context_->client_tls_port) +
      kBusPortOffset;
  const int64_t port = context_->options->port != 0 ? context_->options->port : beside_clients;
  // A node that has a bus port of its own from the common file expects it of the others, too.
  const auto has_own_port = [&](const NodeAddress& node) {
    return node.bus_port == beside_clients;
  };
  const bool is_common =
      std::ranges::all_of(AddressesOf(context_->options->nodes, 0), has_own_port);
  listed_ = AddressesOf(context_->options->nodes, is_common ? port : 0);
  joined_ = AddressesOf(context_->options->joins, 0);
  return static_cast<uint16_t>(port);
}

void NodeAddresses::NoteListedPorts(const NodeAddress& listed) {
  ports_are_mapped_ = false;
  const NodeAddress own = OwnAddress();
  const bool is_announced = (!own.host.empty() && own.host != listed.host) ||
                            context_->options->announce_port != 0 ||
                            context_->settings.cluster.announce_tls_port != 0;
  const bool has_port = listed.port == own.port || listed.port == own.tls_port;
  ports_are_mapped_ = !is_announced && listed.bus_port != own.bus_port &&
                      context_->settings.cluster.announce_bus_port == 0;
  if (ports_are_mapped_) {
    Log(LogLevel::kNotice,
        "Cluster: this node is reached through mapped ports, and announces those of cluster-nodes: "
        "%s:%d@%d. cluster-announce-port and cluster-announce-bus-port override them",
        listed.host.c_str(), listed.port, listed.bus_port);
  } else if (!is_announced && !has_port) {
    Log(LogLevel::kWarning,
        "Cluster: cluster-nodes lists this node as %s:%d, but clients are sent to its port %d. If "
        "that port is mapped, set cluster-announce-port",
        listed.host.c_str(), listed.port, own.port != 0 ? own.port : own.tls_port);
  }
}

NodeAddress NodeAddresses::OwnAddress() const {
  const ClusterOptions& options = *context_->options;
  const LiveOptions& live = context_->settings.cluster;
  NodeAddress own{.host = options.announce_host,
                  .bus_port = context_->bus->port(),
                  .port = context_->client_port,
                  .tls_port = context_->client_tls_port};
  if (ports_are_mapped_) {
    const NodeAddress& listed = listed_[own_place_.value_or(0)];
    own.bus_port = listed.bus_port;
    if (listed.port != own.tls_port) (own.port != 0 ? own.port : own.tls_port) = listed.port;
  }
  if (live.announce_bus_port != 0) own.bus_port = live.announce_bus_port;
  if (options.announce_port != 0) own.port = static_cast<uint16_t>(options.announce_port);
  if (live.announce_tls_port != 0) own.tls_port = live.announce_tls_port;
  return own;
}

// So that the node meets itself: gossip asks only some of the list.
void NodeAddresses::DialListed() {
  std::string question;
  EncodeTopologyQuestion(Epoch(INT64_MAX / 2), &question);  // needs no answer
  for (const NodeAddress& node : listed_) {
    context_->bus->Send(NodeId(), node, FrameKind::kReplication, question);
  }
}

void NodeAddresses::OnSelf(const NodeAddress& address) {
  for (size_t i = 0; i < listed_.size(); ++i) {
    if (listed_[i].host != address.host || listed_[i].bus_port != address.bus_port) continue;
    // A node that is listed under two names takes the first.
    if (own_place_.has_value() && *own_place_ <= i) return;
    own_place_ = i;
    NoteListedPorts(listed_[i]);
    NodeAddress own = OwnAddress();
    if (own.host.empty()) own.host = address.host;
    context_->node->SetAddress(own, context_->Now());
    return context_->node->SetPlace(i, context_->Now());
  }
}

}  // namespace torc::cluster
