#include "memcached/stats.h"

#include <iterator>
#include <optional>
#include <span>

namespace torc::memcached {
namespace {

using StatList = std::vector<std::pair<std::string_view, std::string>>;

constexpr std::string_view kCounterNames[] = {
    "cmd_get",     "cmd_set",     "cmd_flush",    "cmd_touch",       "cmd_meta",
    "get_hits",    "get_misses",  "delete_hits",  "delete_misses",   "incr_hits",
    "incr_misses", "decr_hits",   "decr_misses",  "cas_hits",        "cas_misses",
    "cas_badval",  "touch_hits",  "touch_misses", "store_too_large", "store_no_memory",
    "auth_cmds",   "auth_errors", "total_items"};
static_assert(std::size(kCounterNames) == Counters::kCount);

// A statistic is a field of INFO, or a constant.
struct StatSource {
  std::string_view name;
  std::string_view field;
  std::string_view constant = {};
};

constexpr StatSource kGeneralStats[] = {{"pid", "process_id"},
                                        {"uptime", "uptime_in_seconds"},
                                        {"version", "", kVersion},
                                        {"torc_version", "torc_version"},
                                        {"pointer_size", "arch_bits"},
                                        {"rusage_user", "used_cpu_user"},
                                        {"rusage_system", "used_cpu_sys"},
                                        {"max_connections", "maxclients"},
                                        {"curr_connections", "connected_clients"},
                                        {"total_connections", "total_connections_received"},
                                        {"rejected_connections", "rejected_connections"},
                                        {"connection_structures", "connected_clients"},
                                        {"bytes_read", "total_net_input_bytes"},
                                        {"bytes_written", "total_net_output_bytes"},
                                        {"limit_maxbytes", "maxmemory"},
                                        {"accepting_conns", "", "1"},
                                        {"listen_disabled_num", "", "0"},
                                        {"threads", "threads"},
                                        {"conn_yields", "", "0"},
                                        {"bytes", "used_memory_dataset"},
                                        {"evictions", "evicted_keys"},
                                        {"reclaimed", "expired_keys"}};

constexpr StatSource kSettingStats[] = {{"maxbytes", "maxmemory"},
                                        {"maxconns", "maxclients"},
                                        {"tcpport", "memcached_port"},
                                        {"udpport", "", "0"},
                                        {"num_threads", "threads"},
                                        {"cas_enabled", "", "yes"},
                                        {"flush_enabled", "", "yes"},
                                        {"binding_protocol", "", "auto-negotiate"},
                                        {"item_size_max", "memcached_item_size_max"},
                                        {"lru_crawler", "", "no"}};

// There are no slab classes, so `stats items` is empty and `stats slabs` has only its totals.
constexpr StatSource kSlabStats[] = {{"active_slabs", "", "0"}, {"total_malloced", "used_memory"}};

// What follows "\n<prefix>" in INFO, up to a comma or the end of the line.
std::optional<std::string_view> InfoAfter(std::string_view info, const std::string& prefix) {
  const size_t at = info.find("\n" + prefix);
  if (at == std::string_view::npos) return std::nullopt;
  const std::string_view rest = info.substr(at + 1 + prefix.size());
  return rest.substr(0, rest.find_first_of(",\r"));
}

StatList StatsFrom(std::span<const StatSource> sources, std::string_view info) {
  StatList stats;
  for (const StatSource& source : sources) {
    const auto value = source.field.empty() ? std::optional(source.constant)
                                            : InfoAfter(info, std::string(source.field) + ":");
    if (value) stats.emplace_back(source.name, *value);
  }
  return stats;
}

StatList GeneralStats(std::string_view info) {
  constexpr size_t kMicrosecondDigits = 6;
  StatList stats = StatsFrom(kGeneralStats, info);
  const std::string_view now_us = InfoAfter(info, "server_time_usec:").value_or("");
  if (now_us.size() > kMicrosecondDigits) {
    stats.emplace_back("time", now_us.substr(0, now_us.size() - kMicrosecondDigits));
  }
  for (const std::string_view name : kCounterNames) {
    const auto value = InfoAfter(info, "memcached_" + std::string(name) + ":");
    if (value) stats.emplace_back(name, *value);
  }
  // During a failover a cluster does not know how many keys it has.
  if (!InfoAfter(info, "keyspace_unknown:")) {
    stats.emplace_back("curr_items", InfoAfter(info, "db0:keys=").value_or("0"));
  }
  return stats;
}

}  // namespace

std::string_view Counters::NameOf(size_t index) {
  return kCounterNames[index];
}

void Counters::CountLookup(Name hits, Name misses, const ItemReply& reply) {
  if (reply.outcome == ItemReply::Outcome::kDone) Add(hits);
  if (reply.outcome == ItemReply::Outcome::kMissing) Add(misses);
}

void Counters::CountStore(const Awaited& request, const ItemReply& reply) {
  Add(kCmdSet);
  if (reply.outcome == ItemReply::Outcome::kDone) Add(kTotalItems);
  if (reply.outcome == ItemReply::Outcome::kError && reply.text.starts_with("OOM ")) {
    Add(kStoreNoMemory);
  }
  if (request.operation != Operation::kCompareAndStore) return;
  CountLookup(kCasHits, kCasMisses, reply);
  if (reply.outcome == ItemReply::Outcome::kExists) Add(kCasBadval);
}

void Counters::Count(const Awaited& request, const ItemReply& reply) {
  switch (request.operation) {
    case Operation::kGet:
      Add(kCmdGet);
      return CountLookup(kGetHits, kGetMisses, reply);
    case Operation::kGetAndTouch:
    case Operation::kTouch:
      Add(kCmdTouch);
      return CountLookup(kTouchHits, kTouchMisses, reply);
    case Operation::kInspect:
      return Add(kCmdMeta);
    case Operation::kStore:
    case Operation::kCompareAndStore:
      return CountStore(request, reply);
    case Operation::kDelete:
      return CountLookup(kDeleteHits, kDeleteMisses, reply);
    case Operation::kIncrement:
      return CountLookup(kIncrHits, kIncrMisses, reply);
    case Operation::kDecrement:
      return CountLookup(kDecrHits, kDecrMisses, reply);
    case Operation::kFlush:
      return Add(kCmdFlush);
    case Operation::kLogin:
      if (reply.outcome == ItemReply::Outcome::kError) Add(kAuthErrors);
      return Add(kAuthCmds);
    default:
      return;
  }
}

bool IsStatsGroup(std::string_view group) {
  return group.empty() || group == "settings" || group == "items" || group == "slabs";
}

StatList StatsOf(std::string_view group, std::string_view info) {
  if (group.empty()) return GeneralStats(info);
  if (group == "slabs") return StatsFrom(kSlabStats, info);
  if (group != "settings") return {};
  StatList stats = StatsFrom(kSettingStats, info);
  stats.emplace_back("evictions",
                     InfoAfter(info, "maxmemory_policy:") == "noeviction" ? "off" : "on");
  return stats;
}

}  // namespace torc::memcached
