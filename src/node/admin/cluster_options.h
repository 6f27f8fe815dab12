#pragma once

// The cluster's settings, under redis.conf's names where Redis has them.

#include <cstdint>
#include <string>
#include <vector>

#include "base/config.h"
#include "cluster/gossip/gossip_types.h"
#include "cluster/health/node_report.h"
#include "cluster/raft/replica_storage.h"
#include "cluster/topology/node_metadata.h"
#include "command/cluster/cluster_interface.h"
#include "command/cluster/quorum.h"
#include "torc/status.h"

namespace torc::cluster {

// From a clients' port to the bus's, as in Redis Cluster.
inline constexpr int kBusPortOffset = 10000;
// Within the server's working directory.
inline constexpr const char* kDataFolder = "clusterdir";

// cluster-durability. kNone acknowledges as kMem does, and writes nothing at all.
enum class DurabilitySetting : uint8_t { kNone, kMem, kOs, kDisk };

// Those that CONFIG SET may change. The consensus thread reads a copy of them (SharedNodeState).
struct LiveOptions {
  ReadLevel reads{ReadCopies::kMost};
  int64_t weight = 1;
  std::string zone{};
  NodeMetadata node_metadata{};  // as far as it is configured
  uint16_t announce_bus_port = 0;
  uint16_t announce_tls_port = 0;
  EndpointType endpoint_type = EndpointType::kIp;
  std::vector<std::string> master_names{};
  OnQuorumLoss on_quorum_loss = OnQuorumLoss::kWait;
  int64_t move_partitions = 8;
  int64_t move_bytes_per_s = 0;        // 0: no limit
  int64_t move_slowdown_percent = 50;  // of writes; 0: no limit
  int64_t move_slice_us = 200;
  int64_t log_memory_bytes = int64_t{256} << 20;
  int64_t changes_memory_bytes = 0;  // 0: there is no CHANGES
  // Of available keys.
  int64_t hint_memory_bytes = int64_t{256} << 20;
  int64_t hint_age_s = 3600;
  int64_t tombstone_grace_s = 86'400;
};
inline const LiveOptions kUsualLiveOptions;

struct GivenPort {
  uint16_t number = 0;
  bool is_relative = false;
  int64_t Above(int64_t base) const {
    return is_relative ? (base == 0 ? 0 : base + number) : number;
  }
};

struct ClusterOptions {
  LiveOptions live{};
  bool enabled = false;
  std::string name = "torc";
  std::vector<std::string> nodes{};  // "host:port", in the file's order
  std::vector<std::string> joins{};  // the same of a cluster that is there
  int64_t copies = 3;
  WriteCopies write_copies = kUsualWriteCopies;
  int64_t partitions = 1024;
  int64_t databases = 1;
  int64_t replace_after_s = 30;  // so long gone, a node's copies are made anew elsewhere
  int64_t port = 0;              // of the bus; 0: the clients' port + 10000
  // Further ports for clients, under which the node is shown as a replica; 0: none.
  uint16_t replica_port = 0;
  uint16_t replica_tls_port = 0;
  // Further ports, on which the node is one server with all the data; 0: none.
  uint16_t standalone_port = 0;
  uint16_t standalone_tls_port = 0;
  // The same as they were given, which may be relative to port and tls-port.
  bool has_standalone_port() const { return standalone_port != 0 || standalone_tls_port != 0; }
  GivenPort given_standalone_port{};
  GivenPort given_standalone_tls_port{};
  DurabilitySetting durability = DurabilitySetting::kOs;
  std::string secret{};
  std::string announce_host{};  // cluster-announce-ip
  int64_t announce_port = 0;
  // cluster-slot-stats-enabled: no, yes, or, as later releases have it, which figures.
  std::vector<std::string> slot_stats{"no"};
  bool counts_slots = false;
  bool forwards = false;       // cluster-forward
  bool crosses_slots = false;  // cluster-cross-slot
  std::vector<std::string> available_prefixes{};
  bool recovers_unsafely = false;  // this start only: see forced_recovery.h
};

bool CountsSlots(const ClusterOptions& options);
inline bool IsDiskless(const ClusterOptions& options) {
  return options.durability == DurabilitySetting::kNone;
}
// How far a write has come when a replica acknowledges it.
Durability DurabilityOf(const ClusterOptions& options);

// `options` must outlive the registry.
void DeclareClusterOptions(ConfigRegistry& config, ClusterOptions* options);

// After a load: the lists of nodes become one plain address a word, each once.
void NormalizeClusterOptions(ClusterOptions* options);

// "host:port", or "host:port@bus-port", as the address of a node. The former has `usual_bus_port`, or
// if that is 0 its port + 10000.
StatusOr<NodeAddress> ParseNodeAddress(const std::string& text, int64_t usual_bus_port = 0);

}  // namespace torc::cluster
