#include "replication/replication_options.h"

#include <limits>
#include <vector>

#include "base/text.h"

namespace torc {
namespace {

constexpr int64_t kMaxInt = std::numeric_limits<int32_t>::max();
constexpr int64_t kPortMax = 65535;
constexpr ConfigChoice kDisklessLoads[] = {
    {"disabled", static_cast<int>(DisklessLoad::kNever)},
    {"on-empty-db", static_cast<int>(DisklessLoad::kWhenEmpty)},
    {"swapdb", static_cast<int>(DisklessLoad::kAlways)}};

void DeclarePrimary(ConfigRegistry& config, ReplicationOptions* options) {
  const auto set = [options](ConfigWords words, ConfigSource) {
    const bool empty = words.empty() || (words.size() == 1 && words[0].empty());
    if (!empty && words.size() != 2) return Status::InvalidArgument("wrong number of arguments");
    const bool nobody =
        !empty && EqualsIgnoreCase(words[0], "no") && EqualsIgnoreCase(words[1], "one");
    options->primary_host.clear();
    options->primary_port = 0;
    if (empty || nobody) return Status::Ok();
    const auto port = ParseInt64(words[1]);
    if (!port || *port < 0 || *port > kPortMax) {
      return Status::InvalidArgument("Invalid master port");
    }
    options->primary_host = words[0];
    options->primary_port = *port;
    return Status::Ok();
  };
  const auto get = [options] {
    return options->primary_host.empty()
               ? std::string()
               : options->primary_host + " " + std::to_string(options->primary_port);
  };
  config.Custom({.name = "replicaof", .alias = "slaveof", .immutable = true},
                {.set = set, .get = get});
}

void DeclareLink(ConfigRegistry& config, ReplicationOptions* options) {
  config.Text({.name = "masterauth", .later_name = "primaryauth", .sensitive = true},
              &options->password);
  config.Text({.name = "masteruser", .later_name = "primaryuser"}, &options->user);
  config.YesNo({.name = "tls-replication"}, &options->encrypted);
  config.Text({.name = "bind-source-addr"}, &options->source_address);
  config.Text({.name = "replica-announce-ip", .alias = "slave-announce-ip"},
              &options->announced_host);
  config.Integer({.name = "replica-announce-port", .alias = "slave-announce-port", .max = kPortMax},
                 &options->announced_port);
  config.YesNo({.name = "replica-announced"}, &options->announced);
  config.Integer({.name = "replica-priority", .alias = "slave-priority", .max = kMaxInt},
                 &options->priority);
}

}  // namespace

void DeclareReplicationOptions(ConfigRegistry& config, ReplicationOptions* options,
                               const ConfigApply& changed) {
  DeclarePrimary(config, options);
  DeclareLink(config, options);
  config.YesNo({.name = "replica-read-only", .alias = "slave-read-only"}, &options->read_only,
               changed);
  config.YesNo({.name = "replica-serve-stale-data", .alias = "slave-serve-stale-data"},
               &options->serves_stale_data, changed);
  config.Memory({.name = "repl-backlog-size", .min = 1}, &options->backlog_bytes, changed);
  config.Integer({.name = "repl-backlog-ttl"}, &options->backlog_s);
  config.YesNo({.name = "replica-accept-data-loss"}, &options->accepts_data_loss);
  config.YesNo({.name = "repl-diskless-sync"}, &options->may_stream_copy);
  config.Enum({.name = "repl-diskless-load"}, kDisklessLoads, &options->diskless_load);
  config.Integer({.name = "shutdown-timeout", .max = kMaxInt}, &options->shutdown_timeout_s);
  config.Integer({.name = "repl-ping-replica-period",
                  .alias = "repl-ping-slave-period",
                  .min = 1,
                  .max = kMaxInt},
                 &options->ping_period_s);
  config.Integer({.name = "repl-timeout", .min = 1, .max = kMaxInt}, &options->timeout_s);
  config.Integer({.name = "min-replicas-to-write", .alias = "min-slaves-to-write", .max = kMaxInt},
                 &options->replicas_to_write, changed);
  config.Integer({.name = "min-replicas-max-lag", .alias = "min-slaves-max-lag", .max = kMaxInt},
                 &options->lag_max_s, changed);
}

}  // namespace torc
