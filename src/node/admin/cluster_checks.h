#pragma once

// Checks of the cluster's directives against one another and the server's, for --check-config and
// at startup. Each directive by itself is checked where it is declared (cluster_options.h).

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "node/shared/cluster_options.h"
#include "torc/status.h"

namespace torc::cluster {

// 0: not in use.
struct ClientPorts {
  int64_t port = 0;
  int64_t tls_port = 0;
  int64_t http_port = 0;
};
// Whether the cluster's own ports can be listened on beside these.
Status CheckClusterPorts(const ClusterOptions& options, const ClientPorts& ports);

// Returns warnings about settings that the server can start with, but that are probably unintended.
std::vector<std::string> LikelyMistakes(const ClusterOptions& options,
                                        std::span<const std::string> bind);

// What the directives of a single server ask for.
struct AskedDurability {
  bool log = false;        // appendonly yes
  bool sync = false;       // appendfsync always
  bool snapshots = false;  // save
  int64_t replicas = 0;    // min-replicas-to-write
};
// An error if the cluster's own directives give less.
Status CheckDurability(const ClusterOptions& options, const AskedDurability& asked);

}  // namespace torc::cluster
