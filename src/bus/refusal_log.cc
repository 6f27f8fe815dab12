#include "bus/refusal_log.h"

namespace torc::cluster {
namespace {

std::string_view Explain(BusRefusal why) {
  switch (why) {
    case BusRefusal::kDamaged:
      return "it does not speak as this cluster does. If it is a node of it, 'cluster-secret' and "
             "'tls-cluster' must be the same on both. While the secret is being changed, each "
             "needs the other's as 'cluster-secret-accepted'";
    case BusRefusal::kOtherCluster:
      return "it belongs to another cluster. One of the two has a wrong address in its list of "
             "nodes, another name for the cluster, or another 'cluster-key-tag'";
    case BusRefusal::kOtherNode:
      return "it looks for another node at this address, which has moved, or has the same node ID "
             "as this one, because its folder was copied";
    case BusRefusal::kReplayed:
      return "it sent frames that were recorded or repeated";
    case BusRefusal::kVersion:
      return "its version and this one have no protocol in common. Upgrade the older one, one "
             "release at a time. Once cluster_version in CLUSTER INFO has risen, no older release "
             "can be a member";
    case BusRefusal::kTls:
      return "the TLS handshake failed. Check 'tls-cluster' and that the certificates of both "
             "nodes are signed by what is in 'tls-ca-cert-file'";
    case BusRefusal::kSilent:
      return "it connected to the cluster bus and said nothing. Clients use another port";
    case BusRefusal::kCrowd:
      return "too many connections to the cluster bus have not introduced themselves";
    case BusRefusal::kTurnedAway:
      return "it keeps ending connections instead of introducing itself. If a node runs there, "
             "that node's log says why; else a proxy, or another program, has its port";
    case BusRefusal::kOtherClusterId:
      return "it belongs to another cluster with the same name and secret, and is refused. If it "
             "has taken over the address of a node of this one, nothing needs to be done; else "
             "correct 'cluster-nodes' or 'cluster-join'. To move a node between clusters, drain "
             "it and remove its clusterdir";
    case BusRefusal::kUnproven:
      return "this node has a password, and the other does not know it. Without 'cluster-secret', "
             "a new node needs the cluster's present password in 'requirepass' or its users";
    case BusRefusal::kAddressReused:
      return "another node has the address of the one that was there, or that one has lost its "
             "clusterdir. If it has moved, it reports its new address by itself";
  }
  return "";
}

}  // namespace

std::string RefusalLog::Line(const std::string& host, BusRefusal why, std::string_view detail,
                             MonoUs now) {
  std::string key = host + '/' + std::to_string(static_cast<int>(why));
  const auto known = told_.find(key);
  if (known != told_.end() && now - known->second < kPeriodUs) return {};
  if (known == told_.end() && told_.size() >= kHostsMax) told_.clear();
  told_[std::move(key)] = now;
  std::string line = "Cluster bus: trouble with " + host + ": " + std::string(Explain(why));
  if (!detail.empty()) line += " (" + std::string(detail) + ")";
  return line;
}

}  // namespace torc::cluster
