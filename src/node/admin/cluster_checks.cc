#include "node/admin/cluster_checks.h"

#include <arpa/inet.h>

#include <algorithm>
#include <array>
#include <tuple>

#include "base/text.h"
#include "bus/exposure.h"

namespace torc::cluster {
namespace {

// Returns false for a host name: names are not resolved here.
bool IsRemoteIp(const std::string& host) {
  in6_addr address;
  const bool is_ip = inet_pton(AF_INET, host.c_str(), &address) == 1 ||
                     inet_pton(AF_INET6, host.c_str(), &address) == 1;
  return is_ip && !IsLoopbackAddress(host);
}

bool IsWildcard(const std::string& host) {
  return host == "0.0.0.0" || host == "::";
}

void AddListMistakes(const ClusterOptions& options, std::span<const std::string> bind,
                     std::vector<std::string>* mistakes) {
  std::string remote;
  for (const auto* list : {&options.nodes, &options.joins}) {
    for (const std::string& word : *list) {
      const std::string host = ParseNodeAddress(word)->host;
      if (IsWildcard(host)) {
        mistakes->push_back(
            "'" + word +
            "' in cluster-nodes or cluster-join is an address to listen on, not one "
            "to connect to: name the machine");
      } else if (IsRemoteIp(host)) {
        remote = host;
      }
    }
  }
  if (remote.empty()) return;
  if (CheckExposure(bind, BusProtection::kNone).ok()) {
    mistakes->push_back(
        "the cluster has a node at " + remote +
        ", but 'bind' has only loopback addresses, so no other machine can reach this "
        "node: add the machine's address, and set cluster-secret");
  }
  if (IsLoopbackAddress(options.announce_host)) {
    mistakes->push_back("cluster-announce-ip is a loopback address, at which the node at " +
                        remote + " cannot reach this one");
  }
}

}  // namespace

Status CheckClusterPorts(const ClusterOptions& options, const ClientPorts& ports) {
  const int64_t beside_clients = (ports.port != 0 ? ports.port : ports.tls_port) + kBusPortOffset;
  const int64_t port = options.port != 0 ? options.port : beside_clients;
  if (port > UINT16_MAX) {
    return Status::InvalidArgument(
        "port + 10000, where nodes talk to one another, is above 65535: choose a lower port, or "
        "set cluster-port");
  }
  if (options.replica_tls_port != 0 && ports.tls_port == 0) {
    return Status::InvalidArgument("cluster-replica-tls-port needs a tls-port as well");
  }
  if (options.standalone_tls_port != 0 && ports.tls_port == 0) {
    return Status::InvalidArgument("standalone-tls-port needs a tls-port as well");
  }
  const std::array<int64_t, 10> all = {port,
                                       ports.port,
                                       ports.tls_port,
                                       ports.http_port,
                                       options.replica_port,
                                       options.replica_tls_port,
                                       options.standalone_port,
                                       options.standalone_tls_port,
                                       options.sentinel_port,
                                       options.sentinel_tls_port};
  const auto is_shared = [&all](int64_t own) {
    return own != 0 && std::ranges::count(all, own) > 1;
  };
  const std::tuple<const char*, int64_t, int64_t> pairs[] = {
      {"sentinel", options.sentinel_port, options.sentinel_tls_port},
      {"standalone", options.standalone_port, options.standalone_tls_port},
      {"cluster-replica", options.replica_port, options.replica_tls_port}};
  for (const auto& [name, plain, tls] : pairs) {
    if (!is_shared(plain) && !is_shared(tls)) continue;
    return Status::InvalidArgument(
        Format("%s-port and %s-tls-port need ports of their own", name, name));
  }
  if (port != ports.port && port != ports.tls_port && port != ports.http_port) return Status::Ok();
  return Status::InvalidArgument(
      Format("nodes talk to one another on port %d, which is also the one for clients or for HTTP: "
             "set cluster-port to a port of its own",
             static_cast<int>(port)));
}

std::vector<std::string> LikelyMistakes(const ClusterOptions& options,
                                        std::span<const std::string> bind) {
  std::vector<std::string> mistakes;
  if (!options.enabled) {
    if (options.nodes.empty() && options.joins.empty()) return mistakes;
    return {
        "cluster-nodes and cluster-join have no effect without 'cluster-enabled yes': this is a "
        "single server, and its keys are not replicated"};
  }
  AddListMistakes(options, bind, &mistakes);
  if (IsWildcard(options.announce_host)) {
    mistakes.emplace_back(
        "cluster-announce-ip is an address to listen on, not one to connect to: name the machine, "
        "or remove the directive");
  }
  if (options.live.endpoint_type == EndpointType::kHostname &&
      options.live.node_metadata.hostname.empty()) {
    mistakes.emplace_back(
        "cluster-preferred-endpoint-type is 'hostname', but cluster-announce-hostname is not set: "
        "clients get this node's IP address");
  }
  for (const std::string& prefix : options.available_prefixes) {
    if (prefix != "#" && prefix.find_first_of(",*") == std::string::npos) continue;
    mistakes.push_back("cluster-available-prefix takes '" + Escaped(prefix) +
                       "' literally: prefixes are separated by blanks, have no wildcards, and the "
                       "line cannot end in a comment");
  }
  return mistakes;
}

Status CheckDurability(const ClusterOptions& options, const AskedDurability& asked) {
  using enum DurabilitySetting;
  const auto needs = [](const std::string& line, const std::string& setting) {
    return Status::InvalidArgument("in a cluster '" + line + "' needs " + setting +
                                   ": start the nodes with that, or do without it");
  };
  if (asked.sync && options.durability != kDisk)
    return needs("appendfsync always", "'cluster-durability disk'");
  if (asked.log && options.durability < kOs)
    return needs("appendonly yes", "'cluster-durability os' or 'disk'");
  if (asked.snapshots && options.durability == kNone)
    return needs("save", "another cluster-durability than 'none'");
  const int64_t replicas = options.write_copies == WriteCopies::kOne ? 0 : options.copies / 2;
  if (asked.replicas <= replicas) return Status::Ok();
  return needs("min-replicas-to-write " + std::to_string(asked.replicas),
               "'cluster-copies " + std::to_string(2 * asked.replicas + 1) +
                   "', and a majority for each write");
}

}  // namespace torc::cluster
