// The table of accepted names. Kinds, defaults and bounds are what redis-server answers and
// refuses.

#include <climits>
#include <cstdint>

#include "config/config_accepted.h"

namespace torc {
namespace {

using Kind = AcceptedRow::Kind;
using enum AcceptedReason;

constexpr int64_t kMaxInt = INT_MAX;
constexpr int64_t kMaxLong = INT64_MAX;
constexpr int64_t kMaxPort = 65535;

constexpr AcceptedRow YesNo(AcceptedReason reason, std::string_view name, std::string_view text,
                            std::string_view alias = {}) {
  return {
      .spec = {.name = name, .alias = alias}, .kind = Kind::kYesNo, .reason = reason, .text = text};
}

constexpr AcceptedRow Integer(AcceptedReason reason, std::string_view name, int64_t number,
                              int64_t min, int64_t max, std::string_view alias = {}) {
  return {.spec = {.name = name, .alias = alias, .min = min, .max = max},
          .kind = Kind::kInteger,
          .reason = reason,
          .number = number};
}

constexpr AcceptedRow Memory(AcceptedReason reason, std::string_view name, int64_t number,
                             int64_t min, std::string_view alias = {}) {
  return {.spec = {.name = name, .alias = alias, .min = min},
          .kind = Kind::kMemory,
          .reason = reason,
          .number = number};
}

constexpr AcceptedRow Choice(AcceptedReason reason, std::string_view name, std::string_view text,
                             std::string_view choices) {
  return {.spec = {.name = name},
          .kind = Kind::kChoice,
          .reason = reason,
          .text = text,
          .choices = choices};
}

constexpr AcceptedRow Text(AcceptedReason reason, std::string_view name, std::string_view text,
                           std::string_view alias = {}) {
  return {
      .spec = {.name = name, .alias = alias}, .kind = Kind::kText, .reason = reason, .text = text};
}

constexpr AcceptedRow Flags(AcceptedReason reason, std::string_view name,
                            std::string_view choices) {
  return {.spec = {.name = name}, .kind = Kind::kFlags, .reason = reason, .choices = choices};
}

constexpr AcceptedRow Immutable(AcceptedRow row) {
  row.spec.immutable = true;
  return row;
}
constexpr AcceptedRow Hidden(AcceptedRow row) {
  row.spec.hidden = true;
  return row;
}
constexpr AcceptedRow LaterName(std::string_view name, AcceptedRow row) {
  row.spec.later_name = name;
  return row;
}
constexpr AcceptedRow ReliedOn(AcceptedRow row) {
  row.is_relied_on = true;
  return row;
}

constexpr std::string_view kShutdownWords = "default|save|nosave|now|force";
constexpr AcceptedRow kRows[] = {
    YesNo(kAllocator, "jemalloc-bg-thread", "yes"),

    YesNo(kCluster, "cluster-allow-pubsubshard-when-down", "yes"),
    YesNo(kCluster, "cluster-allow-reads-when-down", "no"),
    YesNo(kCluster, "cluster-allow-replica-migration", "yes"),
    Integer(kCluster, "cluster-announce-bus-port", 0, 0, kMaxPort),
    Text(kCluster, "cluster-announce-hostname", ""),
    Text(kCluster, "cluster-announce-human-nodename", ""),
    Text(kCluster, "cluster-announce-ip", ""),
    Integer(kCluster, "cluster-announce-port", 0, 0, kMaxPort),
    Integer(kCluster, "cluster-announce-tls-port", 0, 0, kMaxPort),
    Immutable(Text(kCluster, "cluster-config-file", "nodes.conf")),
    ReliedOn(Immutable(YesNo(kCluster, "cluster-enabled", "no"))),
    Memory(kCluster, "cluster-link-sendbuf-limit", 0, 0),
    Integer(kCluster, "cluster-migration-barrier", 1, 0, kMaxInt),
    Integer(kCluster, "cluster-node-timeout", 15000, 0, kMaxLong),
    Immutable(Integer(kCluster, "cluster-port", 0, 0, kMaxPort)),
    Choice(kCluster, "cluster-preferred-endpoint-type", "ip", "ip|hostname|unknown-endpoint"),
    YesNo(kCluster, "cluster-replica-no-failover", "no", "cluster-slave-no-failover"),
    Integer(kCluster, "cluster-replica-validity-factor", 10, 0, kMaxInt,
            "cluster-slave-validity-factor"),
    YesNo(kCluster, "cluster-require-full-coverage", "yes"),

    Immutable(YesNo(kCosmetic, "always-show-logo", "no")),
    Text(kCosmetic, "ignore-warnings", ""),
    Text(kCosmetic, "proc-title-template", "{title} {listen-addr} {server-mode}"),
    Immutable(YesNo(kCosmetic, "set-proc-title", "yes")),

    YesNo(kDisk, "aof-disable-auto-gc", "no"),
    YesNo(kDisk, "aof-rewrite-incremental-fsync", "yes"),
    YesNo(kDisk, "aof-use-rdb-preamble", "yes"),
    YesNo(kDisk, "rdb-del-sync-files", "no"),
    Hidden(Integer(kDisk, "rdb-key-save-delay", 0, INT_MIN, kMaxInt)),
    Hidden(Integer(kDisk, "key-load-delay", 0, INT_MIN, kMaxInt)),
    Hidden(Integer(kDisk, "loading-process-events-interval-bytes", 2 << 20, 0, kMaxLong)),
    YesNo(kDisk, "rdb-save-incremental-fsync", "yes"),
    Choice(kDisk, "sanitize-dump-payload", "no", "no|yes|clients"),

    YesNo(kFreeing, "lazyfree-lazy-eviction", "no"),
    YesNo(kFreeing, "lazyfree-lazy-expire", "no"),
    YesNo(kFreeing, "lazyfree-lazy-server-del", "no"),

    Integer(kHousekeeping, "active-expire-effort", 1, 1, 10),
    YesNo(kHousekeeping, "activerehashing", "yes"),
    YesNo(kHousekeeping, "dynamic-hz", "yes"),
    Immutable(Integer(kHousekeeping, "io-threads", 1, 1, 128)),
    Immutable(YesNo(kHousekeeping, "io-threads-do-reads", "no")),
    Hidden(Integer(kHousekeeping, "watchdog-period", 0, 0, kMaxInt)),

    LaterName("aof-rewrite-cpulist", Immutable(Text(kPlacement, "aof_rewrite_cpulist", ""))),
    LaterName("bgsave-cpulist", Immutable(Text(kPlacement, "bgsave_cpulist", ""))),
    LaterName("bio-cpulist", Immutable(Text(kPlacement, "bio_cpulist", ""))),
    Immutable(YesNo(kPlacement, "disable-thp", "yes")),
    LaterName("server-cpulist", Immutable(Text(kPlacement, "server_cpulist", ""))),

    ReliedOn(Flags(kSignals, "shutdown-on-sigint", kShutdownWords)),
    ReliedOn(Flags(kSignals, "shutdown-on-sigterm", kShutdownWords)),

    YesNo(kProcess, "crash-log-enabled", "yes"),
    YesNo(kProcess, "crash-memcheck-enabled", "yes"),
    Immutable(Choice(kProcess, "enable-module-command", "no", "no|yes|local")),
    Hidden(YesNo(kProcess, "use-exit-on-panic", "no")),

    Choice(kReplication, "propagation-error-behavior", "ignore", "ignore|panic|panic-on-replicas"),
    YesNo(kReplication, "repl-disable-tcp-nodelay", "no"),
    Integer(kReplication, "repl-diskless-sync-delay", 5, 0, kMaxInt),
    Integer(kReplication, "repl-diskless-sync-max-replicas", 0, 0, kMaxInt),
    YesNo(kReplication, "replica-ignore-disk-write-errors", "no"),
    YesNo(kReplication, "replica-ignore-maxmemory", "yes", "slave-ignore-maxmemory"),
    YesNo(kReplication, "replica-lazy-flush", "no", "slave-lazy-flush"),

    Immutable(Integer(kSockets, "socket-mark-id", 0, 0, 4294967295)),

    Integer(kTypes, "list-compress-depth", 0, 0, kMaxInt),
};

}  // namespace

std::span<const AcceptedRow> AcceptedRows() {
  return kRows;
}

}  // namespace torc
