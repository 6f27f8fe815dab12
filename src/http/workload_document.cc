#include "http/workload_document.h"

#include <algorithm>
#include <functional>
#include <map>
#include <string_view>

#include "base/text.h"
#include "command/session/monitoring_client.h"
#include "http/failed_parts.h"
#include "http/json_writer.h"

namespace torc {
namespace {

// The replies by what was asked, in the order of WorkloadCommands.
enum WorkloadPart : size_t { kOfPoolStats, kOfPrefixes, kOfClients, kOfUsers, kWorkloadPartCount };

// RESP2 sends a ratio as text.
void WriteNumber(const Reply& reply, JsonWriter& out) {
  if (reply.kind == Reply::Kind::kInteger) return out.Number(reply.integer);
  const std::optional<double> ratio = ParseDouble(reply.text);
  ratio ? out.Figure(FormatFixed(*ratio, 4)) : out.Null();
}

void WriteCurvePoints(const Reply& points, JsonWriter& out) {
  out.Open('[');
  for (const Reply& point : points.elements) {
    out.Open('[');
    for (const Reply& number : point.elements) WriteNumber(number, out);
    out.Close(']');
  }
  out.Close(']');
}

void WriteMaps(const Reply& maps, JsonWriter& out);

void WriteMap(const Reply& map, JsonWriter& out) {
  out.Open('{');
  for (size_t i = 0; i + 1 < map.elements.size(); i += 2) {
    const std::string& name = map.elements[i].text;
    const Reply& value = map.elements[i + 1];
    out.Name(JsonName(name));
    if (name == "curve") {
      WriteCurvePoints(value, out);
    } else if (name == "pools") {
      WriteMaps(value, out);
    } else if (name == "name" || name == "policy" || name == "prefix") {
      out.Text(value.text);
    } else {
      WriteNumber(value, out);
    }
  }
  out.Close('}');
}

void WriteMaps(const Reply& maps, JsonWriter& out) {
  out.Open('[');
  for (const Reply& map : maps.elements) WriteMap(map, out);
  out.Close(']');
}

void WriteUsers(const Reply& users, JsonWriter& out) {
  out.Open('{');
  for (size_t i = 0; i + 1 < users.elements.size(); i += 2) {
    out.Name(users.elements[i].text);
    WriteMap(users.elements[i + 1], out);
  }
  out.Close('}');
}

// Values in CLIENT LIST have no spaces.
std::string_view ClientField(std::string_view line, std::string_view name) {
  const std::string head = " " + std::string(name) + "=";
  const bool is_first = line.starts_with(std::string_view(head).substr(1));
  const size_t at = is_first ? 0 : line.find(head);
  if (at == std::string_view::npos) return {};
  line.remove_prefix(line.find('=', at) + 1);
  return line.substr(0, line.find(' '));
}

bool IsBusyClient(std::string_view line) {
  constexpr int64_t kIdleSecondsMax = 10;
  const std::optional<int64_t> id = ParseInt64(ClientField(line, "id"));
  return id && (static_cast<uint64_t>(*id) & kMonitoringClientBit) == 0 &&
         ClientField(line, "tot-cmds") != "0" &&
         ParseInt64(ClientField(line, "idle")).value_or(0) <= kIdleSecondsMax;
}

void WriteBusyClients(const Reply& list, JsonWriter& out) {
  constexpr size_t kClientsMax = 1000;
  std::multimap<double, std::string_view, std::greater<>> by_rate;
  int64_t busy_count = 0;
  for (const std::string_view line : Split(list.text, '\n')) {
    if (!IsBusyClient(line)) continue;
    ++busy_count;
    const auto number = [&](std::string_view name) {
      return ParseDouble(ClientField(line, name)).value_or(0);
    };
    by_rate.emplace(number("tot-cmds") / (number("age") + 1), line);
    if (by_rate.size() > kClientsMax) by_rate.erase(std::prev(by_rate.end()));
  }
  out.Open('[');
  for (const auto& [rate, line] : by_rate) {
    out.Open('{');
    for (const std::string_view name : {"addr", "laddr", "name", "user", "cmd"}) {
      out.Name(name);
      out.Text(ClientField(line, name));
    }
    for (const std::string_view name : {"id", "age", "tot-cmds", "tot-net-in", "tot-net-out"}) {
      out.Name(JsonName(name));
      out.Number(ParseInt64(ClientField(line, name)).value_or(0));
    }
    out.Close('}');
  }
  out.Close(']');
  out.Name("busy_clients");
  out.Number(busy_count);
}

}  // namespace

std::vector<std::vector<std::string>> WorkloadCommands() {
  std::vector<std::vector<std::string>> out(kWorkloadPartCount);
  out[kOfPoolStats] = {"POOL", "STATS"};
  out[kOfPrefixes] = {"POOL", "PREFIXES"};
  out[kOfClients] = {"CLIENT", "LIST"};
  out[kOfUsers] = {"ACL", "USAGE"};
  return out;
}

std::string WorkloadJson(const std::vector<Reply>& replies, int64_t now_unix_ms) {
  JsonWriter out;
  FailedParts failures;
  const auto add = [&](std::string_view name, WorkloadPart part, const auto& write) {
    out.Name(name);
    failures.Note(name, replies[part]);
    replies[part].error() ? out.Null() : write(replies[part], out);
  };
  out.Open('{');
  out.Name("time_unix_ms");
  out.Number(now_unix_ms);
  add("stats", kOfPoolStats, WriteMap);
  add("prefixes", kOfPrefixes, WriteMaps);
  add("clients", kOfClients, WriteBusyClients);
  add("users", kOfUsers, WriteUsers);
  failures.Write(&out);
  out.Close('}');
  return out.document() + "\n";
}

}  // namespace torc
