// Names that Redis 7.2 lacks: later ones, of Redis 7.4 and 8 and of Valkey 8 and 9, those of
// their modules, and those that Redis gave up.

#include <utility>

#include "base/text.h"
#include "config/config_accepted.h"

namespace torc {
namespace {

using enum AcceptedReason;

constexpr AcceptedRow Other(AcceptedReason reason, std::string_view name) {
  return {
      .spec = {.name = name, .hidden = true}, .kind = AcceptedRow::Kind::kWords, .reason = reason};
}

constexpr AcceptedRow ReliedOnOther(AcceptedReason reason, std::string_view name,
                                    std::string_view usual = {}) {
  AcceptedRow row = Other(reason, name);
  row.text = usual;
  row.is_relied_on = true;
  return row;
}

constexpr AcceptedRow kOtherRows[] = {
    ReliedOnOther(kOlder, "cluster-available-removable", "yes"),
    Other(kCluster, "cluster-blacklist-ttl"),
    Other(kCluster, "cluster-bus-port-protected-mode"),
    Other(kCluster, "cluster-compatibility-sample-ratio"),
    Other(kCluster, "cluster-config-save-behavior"),
    Other(kCluster, "cluster-manual-failover-timeout"),
    Other(kCluster, "cluster-message-gossip-perc"),
    Other(kCluster, "cluster-ping-interval"),
    Other(kCluster, "cluster-slot-migration-handoff-max-lag-bytes"),
    Other(kCluster, "cluster-slot-migration-log-max-len"),
    Other(kCluster, "cluster-slot-migration-max-archived-tasks"),
    Other(kCluster, "cluster-slot-migration-sync-buffer-drain-timeout"),
    Other(kCluster, "cluster-slot-migration-write-pause-timeout"),
    Other(kCluster, "slot-migration-max-failover-repl-bytes"),

    Other(kHousekeeping, "active-defrag-cycle-us"),
    Other(kHousekeeping, "events-per-io-thread"),
    Other(kHousekeeping, "io-threads-always-active"),
    Other(kHousekeeping, "lookahead"),
    Other(kHousekeeping, "min-io-threads-avoid-copy-reply"),
    Other(kHousekeeping, "min-string-size-avoid-copy-reply"),
    Other(kHousekeeping, "min-string-size-avoid-copy-reply-threaded"),
    Other(kHousekeeping, "prefetch-batch-max-size"),

    Other(kNewer, "aof-load-corrupt-tail-max-size"),
    Other(kNewer, "array-slice-size"),
    Other(kNewer, "array-sparse-kmax"),
    Other(kNewer, "array-sparse-kmin"),
    Other(kNewer, "debug-context"),
    Other(kNewer, "enable-debug-assert"),
    Other(kNewer, "extended-redis-compatibility"),
    Other(kNewer, "hash-seed"),
    Other(kNewer, "import-mode"),
    Other(kNewer, "key-memory-histograms"),
    Other(kNewer, "lazyexpire-nested-arbitrary-keys"),
    Other(kNewer, "rdb-version-check"),
    Other(kNewer, "slowlog-entry-max-argc"),
    Other(kNewer, "slowlog-entry-max-string-len"),
    Other(kNewer, "vset-force-single-threaded-execution"),

    ReliedOnOther(kOlder, "gopher-enabled", "no"),
    Other(kOlder, "glueoutputbuf"),
    Other(kOlder, "hash-max-zipmap-entries"),
    Other(kOlder, "hash-max-zipmap-value"),
    ReliedOnOther(kOlder, "vm-enabled", "no"),
    Other(kOlder, "vm-max-memory"),
    Other(kOlder, "vm-max-threads"),
    Other(kOlder, "vm-page-size"),
    Other(kOlder, "vm-pages"),
    Other(kOlder, "vm-swap-file"),

    Other(kReplication, "dual-channel-replication-enabled"),
    Other(kReplication, "repl-mptcp"),
    Other(kReplication, "repl-rdb-channel"),
    Other(kReplication, "replica-full-sync-buffer-limit"),

    ReliedOnOther(kScripts, "lua-enable-deprecated-api", "no"),
    ReliedOnOther(kScripts, "lua-enable-insecure-api", "no"),

    Other(kSockets, "max-new-connections-per-cycle"),
    Other(kSockets, "max-new-tls-connections-per-cycle"),
    Other(kSockets, "mptcp"),
    Other(kSockets, "rdma-bind"),
    Other(kSockets, "rdma-completion-vector"),
    Other(kSockets, "rdma-port"),
    Other(kSockets, "rdma-rx-size"),
    Other(kSockets, "tcp-keepalive-probes"),
    ReliedOnOther(kSockets, "unixsocketgroup"),

    ReliedOnOther(kTls, "tls-expected-peer-name"),
};

}  // namespace

std::span<const AcceptedRow> OtherAcceptedRows() {
  return kOtherRows;
}

// Redis has a hyphen behind the module's name, Valkey a dot.
std::optional<AcceptedRow> ModuleSettingRow(std::string_view name) {
  const size_t end = name.find_first_of("-.");
  if (end == std::string_view::npos) return std::nullopt;
  const std::string_view module = name.substr(0, end);
  if (module == "search" || module == "json" || module == "rejson") return Other(kModules, name);
  // These say what filters an ADD creates.
  if (module == "bf" || module == "cf") return ReliedOnOther(kModules, name);
  return std::nullopt;
}

std::string_view BuiltInModule(std::string_view path) {
  constexpr std::pair<std::string_view, std::string_view> kFiles[] = {
      {"rejson", "JSON"},
      {"redisjson", "JSON"},
      {"libjson.", "JSON"},
      {"redisearch", "search"},
      {"libsearch.", "search"},
      {"redisbloom", "filters and sketches"},
      {"rebloom", "filters and sketches"},
      {"valkey_bloom", "Bloom filters"},
      {"redis_cell", "CL.THROTTLE"}};
  const std::string file = Lowercase(path.substr(path.rfind('/') + 1));
  for (const auto& [part, built_in] : kFiles) {
    if (file.find(part) != std::string::npos) return built_in;
  }
  return {};
}

}  // namespace torc
