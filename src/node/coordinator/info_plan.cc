// INFO on the standalone port: what counts commands, clients and keys is the cluster's, and what
// describes a process or a machine is this node's.

#include <algorithm>
#include <map>
#include <optional>
#include <span>

#include "base/text.h"
#include "command/key_names.h"
#include "command/stats/info.h"
#include "node/coordinator/plan.h"

namespace torc::cluster {
namespace {

constexpr std::string_view kAddedFields[] = {"connected_clients",
                                             "pubsub_clients",
                                             "watching_clients",
                                             "tracking_clients",
                                             "total_blocking_keys",
                                             "total_blocking_keys_on_nokey",
                                             "total_connections_received",
                                             "rejected_connections",
                                             "total_commands_processed",
                                             "instantaneous_ops_per_sec",
                                             "keyspace_hits",
                                             "keyspace_misses",
                                             "expired_keys",
                                             "evicted_keys",
                                             "total_error_replies"};

// Of lines like "cmdstat_get:calls=2,usec=5": by the line's name, each figure in its order.
// One that is a word keeps it in its name.
using LineFigures = std::map<std::string_view, std::vector<std::pair<std::string_view, int64_t>>>;

void AddFigures(std::string_view name, std::string_view list, LineFigures* lines) {
  auto& sums = (*lines)[name];
  const std::vector<std::string_view> figures = Split(list, ',');
  for (size_t i = 0; i < figures.size(); ++i) {
    const size_t equals = figures[i].find('=');
    const bool is_word = !ParseDouble(figures[i].substr(equals + 1)).has_value();
    if (i == sums.size()) sums.emplace_back(is_word ? figures[i] : figures[i].substr(0, equals), 0);
    sums[i].second += ParseInt64(figures[i].substr(equals + 1)).value_or(0);
  }
}

std::string TextOfFigures(const LineFigures& lines) {
  std::string text;
  for (const auto& [name, sums] : lines) {
    text.append(name);
    for (size_t i = 0; i < sums.size(); ++i) {
      text.append(i == 0 ? ":" : ",").append(sums[i].first);
      if (sums[i].first.find('=') != std::string_view::npos) continue;
      text += '=';
      // It follows calls and usec.
      text += sums[i].first == "usec_per_call" && i == 2
                  ? Format("%.2f", static_cast<double>(sums[1].second) /
                                       static_cast<double>(std::max<int64_t>(sums[0].second, 1)))
                  : std::to_string(sums[i].second);
    }
    text += "\r\n";
  }
  return text;
}

// Of lines like "db0_distrib_sets_items:4=1,1K=2": by the line's name and the length, a label and its count.
using KeySizes =
    std::map<std::string_view, std::map<uint64_t, std::pair<std::string_view, int64_t>>>;

void AddKeySizes(std::string_view name, std::string_view list, KeySizes* lines) {
  for (const std::string_view bin : Split(list, ',')) {
    const std::string_view label = bin.substr(0, bin.find('='));
    auto& [known_label, count] = (*lines)[name][ParseMemory(label).value_or(UINT64_MAX)];
    known_label = label;
    count += ParseInt64(bin.substr(bin.find('=') + 1)).value_or(0);
  }
}

std::string TextOfKeySizes(const KeySizes& sizes) {
  LineFigures lines;
  for (const auto& [name, bins] : sizes) {
    for (const auto& [length, bin] : bins) lines[name].push_back(bin);
  }
  return TextOfFigures(lines);
}

void ReplaceSection(std::string* info, std::string_view heading, std::string_view lines) {
  const size_t at = info->find(heading);
  if (at == std::string::npos) return;
  const size_t from = at + heading.size();
  info->replace(from, std::min(info->find("\r\n# ", from), info->size()) - from, lines);
}

// Only if the section is there.
void AddField(std::string* info, std::string_view heading, std::string_view line) {
  const size_t at = info->find(heading);
  if (at != std::string::npos) info->insert(at + heading.size(), line);
}

void ReplaceField(std::string* info, std::string_view name, std::string_view value) {
  const size_t line = info->find("\r\n" + std::string(name) + ":");
  if (line == std::string::npos) return;
  const size_t from = line + name.size() + 3;
  info->replace(from, info->find('\r', from) - from, value);
}

// Nothing while a partition has no leader.
std::optional<std::string> KeyspaceLines(const std::vector<NodeFigures>& nodes,
                                         size_t partition_count) {
  std::map<DbIndex, NodeFigures::Database> sums;
  uint64_t partitions_led = 0;
  for (const NodeFigures& node : nodes) {
    partitions_led += node.partitions_led;
    for (const NodeFigures::Database& database : node.databases) {
      NodeFigures::Database& sum = sums[database.db];
      sum.keys += database.keys;
      sum.expires += database.expires;
      sum.average_ttl_ms = std::max(sum.average_ttl_ms, database.average_ttl_ms);
    }
  }
  // INFO must not wait for a failover: clients send it to see whether the server is ready.
  if (partitions_led != partition_count) return std::nullopt;
  std::string lines;
  for (const auto& [db, sum] : sums) {
    lines += Format("db%u:keys=%llu,expires=%llu,avg_ttl=%llu\r\n", db.value(),
                    static_cast<unsigned long long>(sum.keys),
                    static_cast<unsigned long long>(sum.expires),
                    static_cast<unsigned long long>(sum.average_ttl_ms));
  }
  return lines;
}

// The first reply, with the sums of all.
std::string InfoOfAll(std::span<const std::string> replies) {
  std::map<std::string_view, int64_t> sums;
  LineFigures commands;
  LineFigures errors;
  LineFigures pools;
  LineFigures waits;
  KeySizes sizes;
  for (const std::string& reply : replies) {
    if (!reply.starts_with('$')) continue;
    for (const std::string_view line : Split(TextOf(reply), '\n')) {
      const std::string_view name = line.substr(0, line.find(':'));
      const std::string_view value = TrimBlanks(line.substr(line.find(':') + 1));
      if (name.starts_with("cmdstat_")) AddFigures(name, value, &commands);
      if (name.starts_with("errorstat_")) AddFigures(name, value, &errors);
      if (name.starts_with("waitstat_")) AddFigures(name, value, &waits);
      if (name.starts_with("pool_")) AddFigures(name, value, &pools);
      if (name.find("_distrib_") != std::string_view::npos && name.starts_with("db"))
        AddKeySizes(name, value, &sizes);
      if (std::ranges::count(kAddedFields, name) > 0) sums[name] += ParseInt64(value).value_or(0);
    }
  }
  std::string info(TextOf(replies[0]));
  for (const auto& [name, sum] : sums) ReplaceField(&info, name, std::to_string(sum));
  ReplaceSection(&info, "# Commandstats\r\n", TextOfFigures(commands));
  ReplaceSection(&info, "# Errorstats\r\n", TextOfFigures(errors));
  ReplaceSection(&info, "# Waitstats\r\n", TextOfFigures(waits));
  ReplaceSection(&info, "# Pools\r\n", TextOfFigures(pools));
  ReplaceSection(&info, "# Keysizes\r\n", TextOfKeySizes(sizes));
  return info;
}

// Whether the sections that INFO's arguments name may have a figure of NodeFigures.
bool NeedsFigures(const Words& args) {
  const std::vector<std::string_view> names(args.begin() + 1, args.end());
  return InfoSections::AsksFor(names, "keyspace") || InfoSections::AsksFor(names, "clients");
}

}  // namespace

void PlanInfo(Stage& stage) {
  const bool needs_figures = NeedsFigures(stage.call().args);
  // One round, since some clients send INFO on each connection.
  if (stage.number() == 0) {
    constexpr Stage::Nodes kNodes = Stage::Nodes::kAllThatReport;
    stage.OnNodes(kNodes, Step::Op::kNodeCommand, stage.call().args);
    if (needs_figures) stage.OnNodes(kNodes, Step::Op::kFigures, {});
    return;
  }
  const std::span<const std::string> answers = stage.answers();
  const size_t node_count = answers.size() / (needs_figures ? 2 : 1);
  std::string info = InfoOfAll(answers.first(node_count));
  std::vector<NodeFigures> nodes;
  uint64_t blocked_clients = 0;
  for (const std::string& answer : answers.subspan(node_count)) {
    blocked_clients +=
        nodes.emplace_back(DecodeNodeFigures(answer).value_or(NodeFigures())).blocked_clients;
  }
  const std::optional<std::string> databases = KeyspaceLines(nodes, stage.partition_count());
  ReplaceSection(&info, "# Keyspace\r\n", databases.value_or(""));
  // Agents take each line of that section for a database, and each field of `INFO keyspace` too.
  if (!databases && info.contains("# Keyspace\r\n"))
    AddField(&info, "# Cluster\r\n", "keyspace_unknown:1\r\n");
  if (!MaySeeAllKeys(stage.client())) ReplaceSection(&info, "# Hotkeys\r\n", "");
  ReplaceField(&info, "blocked_clients", std::to_string(blocked_clients));
  const bool is_sentinel = stage.client().taken_for == TakenFor::kSentinel;
  ReplaceField(&info, "redis_mode", is_sentinel ? "sentinel" : "standalone");
  ReplaceField(&info, "cluster_enabled", "0");
  ReplaceField(&info, "tcp_port", std::to_string(stage.state().parts.standalone_port));
  stage.ReplyBy([&](ReplyWriter& reply) { reply.Verbatim("txt", info); });
}

}  // namespace torc::cluster
