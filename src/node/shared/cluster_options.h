#pragma once

// The cluster's settings, under redis.conf's names where Redis has them.

#include <cstdint>
#include <string>
#include <vector>

#include "base/config.h"
#include "cluster/gossip/gossip_types.h"
#include "cluster/health/node_report.h"
#include "cluster/health/scale_advisor.h"
#include "cluster/raft/replica_storage.h"
#include "cluster/topology/node_metadata.h"
#include "command/cluster/cluster_interface.h"
#include "command/session/quorum.h"
#include "torc/status.h"

namespace torc::cluster {

// The bus port is this much above the client port, as in Redis Cluster.
inline constexpr int kBusPortOffset = 10000;
// Within the server's working directory.
inline constexpr const char* kDataFolder = "clusterdir";

// cluster-durability. kNone acknowledges as kMem does, and writes nothing at all.
enum class DurabilitySetting : uint8_t { kNone, kMem, kOs, kDisk };

// By NodeRole.
inline constexpr ConfigChoice kNodeRoles[] = {{"full", static_cast<int>(NodeRole::kFull)},
                                              {"witness", static_cast<int>(NodeRole::kWitness)},
                                              {"reader", static_cast<int>(NodeRole::kReader)}};

// cluster-bus-compression: towards no node, towards far nodes of other zones, or all of other zones.
enum class BusCompression : uint8_t { kNo, kFar, kZones };

// The settings that CONFIG SET may change. The consensus thread reads a copy (SharedNodeState).
struct LiveOptions {
  ReadLevel reads{ReadCopies::kMost};
  int64_t weight = 1;
  std::string zone{};
  std::vector<std::string> leader_zones{};  // the best first
  BusCompression bus_compression = BusCompression::kFar;
  NodeMetadata node_metadata{};  // as far as it is configured
  uint16_t announce_bus_port = 0;
  uint16_t announce_tls_port = 0;
  EndpointType endpoint_type = EndpointType::kIp;
  std::vector<std::string> master_names{};
  OnQuorumLoss on_quorum_loss = OnQuorumLoss::kWait;
  int64_t replace_after_s = 30;  // a node gone this long has its copies rebuilt elsewhere
  int64_t heal_after_s = 0;      // 0: the same
  int64_t version_max = static_cast<int64_t>(ClusterVersion::kNewest);
  bool balances = true;
  int64_t balance_cpu_percent_min = 20;
  int64_t hot_key_reads_per_s = 500;     // 0: no key is hot
  int64_t copy_lease_reads_per_s = 500;  // 0: the node takes no copy leases
  int64_t failover_wait_ms = 5000;
  ScaleOptions scale{};
  int64_t move_partitions = 8;
  int64_t move_bytes_per_s = 0;        // 0: no limit
  int64_t move_slowdown_percent = 50;  // of writes; 0: no limit
  int64_t move_slice_us = 200;
  int64_t compare_interval_s = 40;  // 0: copies are not compared
  int64_t log_memory_bytes = int64_t{256} << 20;
  int64_t changes_memory_bytes = 0;  // 0: CHANGES is disabled
  // Settings for available keys.
  int64_t hint_memory_bytes = int64_t{256} << 20;
  int64_t hint_age_s = 3600;
  int64_t tombstone_grace_s = 86'400;
  bool available_conditions = false;
};
inline const LiveOptions kUsualLiveOptions;
inline int64_t HealAfterS(const LiveOptions& options) {
  return options.heal_after_s != 0 ? options.heal_after_s : options.replace_after_s;
}
// As in NodeMetadata.
uint8_t LeadPriorityOf(const LiveOptions& options);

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
  std::vector<std::string> joins{};  // likewise: nodes of an existing cluster
  int64_t copies = 3;
  WriteCopies write_copies = kUsualWriteCopies;
  int64_t partitions = 1024;
  int64_t databases = 1;
  int64_t port = 0;  // of the bus; 0: the clients' port + 10000
  // Additional client ports, on which the node appears as a replica; 0: none.
  uint16_t replica_port = 0;
  uint16_t replica_tls_port = 0;
  // Additional ports, on which the node appears as one server with all the data; 0: none.
  uint16_t standalone_port = 0;
  uint16_t standalone_tls_port = 0;
  bool has_standalone_port() const { return standalone_port != 0 || standalone_tls_port != 0; }
  // The standalone ports as configured, which may be relative to port and tls-port.
  GivenPort given_standalone_port{};
  GivenPort given_standalone_tls_port{};
  // Additional ports, on which the node is only a Sentinel; 0: none. And the same as configured.
  uint16_t sentinel_port = 0;
  uint16_t sentinel_tls_port = 0;
  GivenPort given_sentinel_port{};
  GivenPort given_sentinel_tls_port{};
  DurabilitySetting durability = DurabilitySetting::kOs;
  std::string secret{};
  std::string accepted_secret{};
  std::string announce_host{};  // cluster-announce-ip
  int64_t announce_port = 0;
  // cluster-slot-stats-enabled: no, yes, or, as in later Redis releases, a list of stats.
  std::vector<std::string> slot_stats{"no"};
  bool counts_slots = false;
  bool forwards = false;                // cluster-forward
  bool crosses_slots = false;           // cluster-cross-slot
  std::vector<std::string> key_tags{};  // cluster-key-tag; fixed when the cluster is created
  std::vector<std::string> available_prefixes{};
  bool recovers_unsafely = false;  // --unsafe-recover; for this start only
};

// The patterns of cluster-key-tag, as in its line.
std::string KeyTagsOf(const ClusterOptions& options);
bool CountsSlots(const ClusterOptions& options);
inline bool IsDiskless(const ClusterOptions& options) {
  return options.durability == DurabilitySetting::kNone;
}
// How durable a write is when a replica acknowledges it.
Durability DurabilityOf(const ClusterOptions& options);

// `options` must outlive the registry. `apply_secrets` runs when CONFIG SET changes one.
void DeclareClusterOptions(ConfigRegistry& config, ClusterOptions* options,
                           const ConfigApply& apply_secrets);

// Call it after loading the config: rewrites the node lists to one plain address per word, without
// duplicates, and turns on what cluster-key-tag needs.
void NormalizeClusterOptions(ClusterOptions* options);

// Parses "host:port" or "host:port@bus-port". In the first form the bus port is `usual_bus_port`,
// or port + 10000 if that is 0.
StatusOr<NodeAddress> ParseNodeAddress(const std::string& text, int64_t usual_bus_port = 0);

}  // namespace torc::cluster
