#include "http/metrics.h"

#include <algorithm>
#include <array>
#include <map>
#include <optional>
#include <string_view>
#include <utility>

#include "base/text.h"
#include "http/info_fields.h"
#include "http/metric_families.h"
#include "http/metric_names.h"
#include "http/workload_metrics.h"
#include "store/pool/keyspace_pools.h"

namespace torc {
namespace {

constexpr auto kGauge = MetricKind::kGauge;
constexpr auto kCounter = MetricKind::kCounter;

// The replies by what was asked, in the order of MetricsCommands.
enum Asked : size_t {
  kInfo,
  kCommandStats,
  kLatencyStats,
  kHistograms,
  kLatestSpikes,
  kSlowlogLength,
  kSlowlogLast,
  kDatabases,
  kClusterInfo,
  kSlotStats,
  kWaitStats,
  kPoolStats,
  kPrefixes,  // the last: it may be left out
  kAskedCount,
};

// A number as it is, and what INFO says in words; nothing if it is neither.
std::optional<std::string> Value(std::string_view text, double scale = 1) {
  if (text == "ok") return "1";
  if (text == "err" || text == "fail") return "0";
  const auto number = ParseDouble(text);
  if (!number) return std::nullopt;
  return scale == 1 ? std::string(text) : FormatDouble(*number * scale);
}

std::string SecondsOfUs(std::string_view us) {
  return FormatDouble(ParseDouble(us).value_or(0) / 1e6);
}

class MetricsWriter {
 public:
  explicit MetricsWriter(const std::vector<Reply>& replies) : replies_(replies) {}

  std::string Write(int64_t now_unix_s) {
    const InfoFields info = ReadInfoFields(replies_[kInfo].text);
    out_.Describe("From INFO.");
    out_.Add("redis_up", kGauge, {}, "1");
    Instance(info, now_unix_s);
    Named(info, Gauges(), kGauge);
    Named(info, Counters(), kCounter);
    out_.Describe("From INFO.");
    Databases(info);
    for (const auto& [name, value] : info) Numbered(name, value);
    Evictions(info);
    Tasks(info);
    Primary(info);
    Slots();
    Waits();
    Commands();
    Histograms();
    Spikes();
    Slowlog();
    Cluster();
    AddPoolStatsMetrics(replies_[kPoolStats], &out_);
    if (replies_.size() > kPrefixes) AddPrefixMetrics(replies_[kPrefixes], &out_);
    return out_.Text();
  }

 private:
  void Instance(const InfoFields& info, int64_t now_unix_s) {
    std::string labels;
    for (const std::string_view name :
         {"role", "redis_version", "redis_build_id", "redis_mode", "os", "maxmemory_policy",
          "tcp_port", "run_id", "process_id"}) {
      const auto field = info.find(name);
      if (!labels.empty()) labels += ',';
      labels += Label(name, field == info.end() ? std::string_view() : field->second);
    }
    out_.Add("redis_instance_info", kGauge, labels, "1");
    const auto uptime = info.find("uptime_in_seconds");
    if (uptime == info.end()) return;
    const int64_t start_s = now_unix_s - ParseInt64(uptime->second).value_or(0);
    out_.Add("redis_start_time_seconds", kGauge, {}, DecimalText(start_s).view());
  }

  void Named(const InfoFields& fields, std::span<const MetricName> names, MetricKind kind) {
    for (const MetricName& name : names) {
      const auto field = fields.find(name.field);
      if (field == fields.end()) continue;
      if (const auto value = Value(field->second, name.scale)) {
        out_.Describe("From the field " + std::string(name.field) + ".");
        out_.Add(name.metric, kind, {}, *value);
      }
    }
  }

  // Every database that there may be, so that one that becomes empty says 0.
  void Databases(const InfoFields& info) {
    const std::vector<Reply>& setting = replies_[kDatabases].elements;
    const int64_t count = setting.size() == 2 ? ParseInt64(setting[1].text).value_or(0) : 0;
    for (int64_t i = 0; i < count; ++i) {
      const std::string name = "db" + std::to_string(i);
      if (!info.contains(name)) Database(name, "keys=0,expires=0");
    }
  }

  void Database(std::string_view name, std::string_view figures) {
    const std::string label = Label("db", name);
    out_.Add("redis_db_keys", kGauge, label, InfoPart(figures, "keys"));
    out_.Add("redis_db_keys_expiring", kGauge, label, InfoPart(figures, "expires"));
    const auto ttl_ms = ParseDouble(InfoPart(figures, "avg_ttl"));
    if (ttl_ms) out_.Add("redis_db_avg_ttl_seconds", kGauge, label, FormatDouble(*ttl_ms / 1000));
  }

  void Pool(std::string_view name, std::string_view figures) {
    const std::string label = Label("pool", name);
    out_.Add("torc_pool_info", kGauge, label + "," + Label("policy", InfoPart(figures, "policy")),
             "1");
    out_.Add("torc_pool_resident_keys", kGauge, label, InfoPart(figures, "resident_keys"));
    for (const std::string part : {"used_memory", "plain_memory", "min_memory", "max_memory"})
      out_.Add("torc_pool_" + part + "_bytes", kGauge, label, InfoPart(figures, part));
    for (const PoolCounter& counter : kPoolCounters) {
      out_.Add("torc_pool_" + std::string(counter.name) + "_total", kCounter, label,
               InfoPart(figures, counter.name));
    }
  }

  // Fields of which there are several: databases, pools, replicas, shards, types of values, errors.
  void Numbered(std::string_view name, std::string_view figures) {
    constexpr std::string_view kOfType = "mem_keys_";
    constexpr std::string_view kOfError = "errorstat_";
    constexpr std::string_view kOfPool = "pool_";
    constexpr std::string_view kOfShard = "shard";
    if (StartsWith(name, "db") && !InfoPart(figures, "keys").empty())
      return Database(name, figures);
    if (StartsWith(name, kOfType)) {
      const std::string label = Label("type", name.substr(kOfType.size()));
      out_.Add("torc_type_keys", kGauge, label, InfoPart(figures, "keys"));
      out_.Add("torc_type_bytes", kGauge, label, InfoPart(figures, "bytes"));
    }
    if (StartsWith(name, kOfPool)) return Pool(name.substr(kOfPool.size()), figures);
    if (StartsWith(name, kOfError) && !InfoPart(figures, "count").empty()) {
      out_.Add("redis_errors_total", kCounter, Label("err", name.substr(kOfError.size())),
               InfoPart(figures, "count"));
    }
    if (StartsWith(name, "slave") && !InfoPart(figures, "ip").empty()) {
      const std::string label = Label("slave_ip", InfoPart(figures, "ip")) + "," +
                                Label("slave_port", InfoPart(figures, "port")) + "," +
                                Label("slave_state", InfoPart(figures, "state"));
      out_.Add("redis_connected_slave_offset_bytes", kGauge, label, InfoPart(figures, "offset"));
      out_.Add("redis_connected_slave_lag_seconds", kGauge, label, InfoPart(figures, "lag"));
    }
    if (StartsWith(name, kOfShard) && !InfoPart(figures, "commands").empty()) {
      const std::string label = Label("shard", name.substr(kOfShard.size()));
      out_.Add("torc_shard_commands_total", kCounter, label, InfoPart(figures, "commands"));
      out_.Add("torc_shard_clients", kGauge, label, InfoPart(figures, "clients"));
      out_.Add("torc_shard_queue", kGauge, label, InfoPart(figures, "queue"));
      out_.Add("torc_shard_slow_turns_total", kCounter, label, InfoPart(figures, "slow_turns"));
    }
  }

  // The count goes on when the policy changes; its rate belongs to the policy of that time.
  void Evictions(const InfoFields& info) {
    const auto policy = info.find("maxmemory_policy");
    const auto count = info.find("evicted_keys");
    if (policy == info.end() || count == info.end()) return;
    out_.Add("torc_evicted_keys_total", kCounter, Label("policy", policy->second), count->second);
  }

  void Tasks(const InfoFields& info) {
    constexpr std::string_view kPrefix = "progress_";
    for (const auto& field : info) {
      if (!StartsWith(field.first, kPrefix)) continue;
      const std::string label = Label("task", field.first.substr(kPrefix.size())) + "," +
                                Label("unit", InfoPart(field.second, "unit"));
      const auto add = [&](std::string_view metric, std::string_view part) {
        if (const auto value = Value(InfoPart(field.second, part)))
          out_.Add(metric, kGauge, label, *value);
      };
      add("torc_progress_percent", "percent");
      add("torc_progress_per_second", "per_second");
      add("torc_progress_remaining_seconds", "seconds_left");
    }
  }

  void Slots() {
    constexpr std::string_view kPrefix = "slotstat_";
    out_.Describe("From INFO slotstats.");
    for (const auto& [name, figures] : ReadInfoFields(replies_[kSlotStats].text)) {
      if (!StartsWith(name, kPrefix)) continue;
      const std::string label = Label("slot", name.substr(kPrefix.size()));
      out_.Add("torc_slot_cpu_seconds_total", kCounter, label,
               SecondsOfUs(InfoPart(figures, "usec")));
      out_.Add("torc_slot_input_bytes_total", kCounter, label, InfoPart(figures, "bytes_in"));
      out_.Add("torc_slot_output_bytes_total", kCounter, label, InfoPart(figures, "bytes_out"));
    }
  }

  void Waits() {
    constexpr std::string_view kPrefix = "waitstat_";
    out_.Describe("From INFO waitstats: requests that have waited a millisecond or more.");
    for (const auto& [name, figures] : ReadInfoFields(replies_[kWaitStats].text)) {
      if (!StartsWith(name, kPrefix)) continue;
      const std::string label = Label("cause", name.substr(kPrefix.size()));
      out_.Add("torc_waits_total", kCounter, label, InfoPart(figures, "calls"));
      out_.Add("torc_wait_seconds_total", kCounter, label, SecondsOfUs(InfoPart(figures, "usec")));
    }
  }

  // "node=partitions,node=partitions"
  void MoveTargets(std::string_view targets) {
    for (const std::string_view target : Split(targets, ',')) {
      const auto words = Split(target, '=');
      if (words.size() == 2)
        out_.Add("torc_cluster_move_partitions", kGauge, Label("to", words[0]), words[1]);
    }
  }

  // What a replica says of the server that it follows.
  void Primary(const InfoFields& info) {
    const auto host = info.find("master_host");
    const auto port = info.find("master_port");
    if (host == info.end() || port == info.end()) return;
    const std::string label =
        Label("master_host", host->second) + "," + Label("master_port", port->second);
    const auto read_only = info.find("slave_read_only");
    if (read_only != info.end()) {
      out_.Add("redis_slave_info", kGauge, label + "," + Label("read_only", read_only->second),
               "1");
    }
    for (const auto& [name, value] : info) {
      if (name == "master_link_status") {
        out_.Add("redis_master_link_up", kGauge, label, value == "up" ? "1" : "0");
      }
      const bool of_link = name == "master_last_io_seconds_ago" ||
                           name == "master_sync_in_progress" || name == "slave_repl_offset";
      if (of_link) out_.Add("redis_" + std::string(name), kGauge, label, value);
    }
  }

  void Commands() {
    constexpr std::string_view kOfCommand = "cmdstat_";
    constexpr std::string_view kOfLatency = "latency_percentiles_usec_";
    out_.Describe("From INFO commandstats and latencystats.");
    const InfoFields percentiles = ReadInfoFields(replies_[kLatencyStats].text);
    for (const auto& [name, figures] : ReadInfoFields(replies_[kCommandStats].text)) {
      const std::string_view command = name.substr(std::min(kOfCommand.size(), name.size()));
      const std::string label = Label("cmd", command);
      const std::string_view calls = InfoPart(figures, "calls");
      const std::string_view us = InfoPart(figures, "usec");
      us_by_command_[command] = ParseUint64(us).value_or(0);
      out_.Add("redis_commands_total", kCounter, label, calls);
      out_.Add("redis_commands_duration_seconds_total", kCounter, label, SecondsOfUs(us));
      out_.Add("redis_commands_rejected_calls_total", kCounter, label,
               InfoPart(figures, "rejected_calls"));
      out_.Add("redis_commands_failed_calls_total", kCounter, label,
               InfoPart(figures, "failed_calls"));
      const auto latency = percentiles.find(std::string(kOfLatency) + std::string(command));
      if (latency == percentiles.end()) continue;
      constexpr std::string_view kSummary = "redis_latency_percentiles_usec";
      for (const std::string_view part : Split(latency->second, ',')) {
        const size_t equals = part.find('=');
        if (equals == std::string_view::npos) continue;
        out_.Add(kSummary, MetricKind::kSummary,
                 label + "," + Label("quantile", part.substr(1, equals - 1)),
                 part.substr(equals + 1));
      }
      out_.Add(kSummary, MetricKind::kSummary, label, us, "_sum");
      out_.Add(kSummary, MetricKind::kSummary, label, calls, "_count");
    }
  }

  // A command with subcommands has taken what these have.
  uint64_t UsOf(std::string_view command) const {
    uint64_t us = 0;
    for (const auto& [name, of_name] : us_by_command_) {
      const bool is_part =
          StartsWith(name, command) && name.size() > command.size() && name[command.size()] == '|';
      if (name == command || is_part) us += of_name;
    }
    return us;
  }

  void Histograms() {
    constexpr std::string_view kName = "redis_commands_latencies_usec";
    constexpr auto kKind = MetricKind::kHistogram;
    out_.Describe("From LATENCY HISTOGRAM.");
    const std::vector<Reply>& commands = replies_[kHistograms].elements;
    for (size_t i = 0; i + 1 < commands.size(); i += 2) {
      const std::string label = Label("cmd", commands[i].text);
      const std::vector<Reply>& figures = commands[i + 1].elements;  // calls N histogram_usec […]
      if (figures.size() != 4) continue;
      const std::string calls = std::to_string(figures[1].integer);
      const std::vector<Reply>& buckets = figures[3].elements;
      for (size_t b = 0; b + 1 < buckets.size(); b += 2) {
        out_.Add(kName, kKind, label + "," + Label("le", std::to_string(buckets[b].integer)),
                 std::to_string(buckets[b + 1].integer), "_bucket");
      }
      out_.Add(kName, kKind, label + "," + Label("le", "+Inf"), calls, "_bucket");
      out_.Add(kName, kKind, label, std::to_string(UsOf(commands[i].text)), "_sum");
      out_.Add(kName, kKind, label, calls, "_count");
    }
  }

  void Spikes() {
    out_.Describe("From LATENCY LATEST.");
    for (const Reply& event : replies_[kLatestSpikes].elements) {
      if (event.elements.size() < 3) continue;
      const std::string label = Label("event_name", event.elements[0].text);
      out_.Add("redis_latency_spike_last", kGauge, label,
               std::to_string(event.elements[1].integer));
      out_.Add("redis_latency_spike_duration_seconds", kGauge, label,
               FormatDouble(static_cast<double>(event.elements[2].integer) / 1e3));
    }
  }

  void Slowlog() {
    if (replies_[kSlowlogLength].error() || replies_[kSlowlogLast].error()) return;
    const std::vector<Reply>& entries = replies_[kSlowlogLast].elements;
    const bool has_last = !entries.empty() && entries[0].elements.size() > 2;
    const int64_t id = has_last ? entries[0].elements[0].integer : 0;
    const int64_t us = has_last ? entries[0].elements[2].integer : 0;
    out_.Describe("From SLOWLOG.");
    out_.Add("redis_slowlog_length", kGauge, {}, std::to_string(replies_[kSlowlogLength].integer));
    out_.Add("redis_slowlog_last_id", kGauge, {}, std::to_string(id));
    out_.Add("redis_last_slow_execution_duration_seconds", kGauge, {},
             FormatDouble(static_cast<double>(us) / 1e6));
  }

  // An error where there is no cluster.
  void Cluster() {
    if (replies_[kClusterInfo].error()) return;
    const InfoFields fields = ReadInfoFields(replies_[kClusterInfo].text);
    Named(fields, Gauges(), kGauge);
    Named(fields, Counters(), kCounter);
    out_.Describe("From CLUSTER INFO.");
    for (const auto& [name, value] : fields) {
      const auto is_named = [field = name](const MetricName& known) {
        return known.field == field;
      };
      if (std::ranges::any_of(Gauges(), is_named)) continue;
      if (name == "cluster_move_targets") MoveTargets(value);
      const auto number = Value(value);
      if (number) out_.Add("redis_" + std::string(name), kGauge, {}, *number);
    }
  }

  const std::vector<Reply>& replies_;
  MetricFamilies out_;
  std::map<std::string_view, uint64_t> us_by_command_;
};

}  // namespace

std::vector<std::vector<std::string>> MetricsCommands(KeyNames names) {
  std::vector<std::vector<std::string>> out(kAskedCount);
  out[kInfo] = {"INFO"};
  out[kCommandStats] = {"INFO", "COMMANDSTATS"};
  out[kLatencyStats] = {"INFO", "LATENCYSTATS"};
  out[kHistograms] = {"LATENCY", "HISTOGRAM"};
  out[kLatestSpikes] = {"LATENCY", "LATEST"};
  out[kSlowlogLength] = {"SLOWLOG", "LEN"};
  out[kSlowlogLast] = {"SLOWLOG", "GET", "1"};
  out[kDatabases] = {"CONFIG", "GET", "databases"};
  out[kClusterInfo] = {"CLUSTER", "INFO"};
  out[kSlotStats] = {"INFO", "SLOTSTATS"};
  out[kWaitStats] = {"INFO", "WAITSTATS"};
  out[kPoolStats] = {"POOL", "STATS"};
  out[kPrefixes] = {"POOL", "PREFIXES", "COUNT", "20"};
  if (names == KeyNames::kHidden) out.pop_back();
  return out;
}

std::string MetricsText(const std::vector<Reply>& replies, int64_t now_unix_s) {
  return MetricsWriter(replies).Write(now_unix_s);
}

}  // namespace torc
