#pragma once

// The settings of replication, under redis.conf's names.

#include <cstdint>
#include <string>

#include "base/config.h"

namespace torc {

// Settings are in seconds.
inline constexpr int64_t kMsPerS = 1000;

// When a replica receives its full copy in memory instead of a file.
enum class DisklessLoad : uint8_t { kNever, kWhenEmpty, kAlways };

struct ReplicationOptions {
  std::string primary_host;  // replicaof; empty: none is followed
  int64_t primary_port = 0;
  std::string password;        // masterauth
  std::string user;            // masteruser; empty: the default one
  bool encrypted = false;      // tls-replication
  std::string source_address;  // bind-source-addr; empty: any
  std::string announced_host;
  int64_t announced_port = 0;  // 0: where it listens
  bool announced = true;       // INFO of the primary names it to Sentinel
  int64_t priority = 100;      // for Sentinel: the lowest takes over first, 0 never
  bool read_only = true;
  bool serves_stale_data = true;
  bool accepts_data_loss = false;  // it follows a primary that has restarted with less
  bool may_stream_copy = true;     // repl-diskless-sync
  DisklessLoad diskless_load = DisklessLoad::kNever;
  int64_t backlog_bytes = 1 << 20;
  int64_t shutdown_timeout_s = 10;  // a server that ends waits so long for its replicas
  int64_t backlog_s = 3600;         // so long without replicas it is kept; 0: for good
  int64_t ping_period_s = 10;
  int64_t timeout_s = 60;
  int64_t replicas_to_write = 0;  // writes are refused with fewer good ones
  int64_t lag_max_s = 10;         // a good one was heard of that lately; 0: any is good
};

// `changed`: the rules for clients' commands may be others now.
void DeclareReplicationOptions(ConfigRegistry& config, ReplicationOptions* options,
                               const ConfigApply& changed);

}  // namespace torc
