#include "http/status_document.h"

#include <algorithm>
#include <array>
#include <map>
#include <optional>
#include <string_view>

#include "base/text.h"
#include "http/failed_parts.h"
#include "http/info_fields.h"
#include "http/json_writer.h"

namespace torc {
namespace {

// The replies by what was asked, in the order of StatusCommands.
enum StatusPart : size_t {
  kOfInfo,
  kOfCommandStats,
  kOfLatency,
  kOfSlowlog,
  kOfHotkeys,
  kOfClusterInfo,
  kOfClusterNodes,
  kOfClusterShards,
  kOfClusterHealth,
  kOfZone,
  kStatusPartCount,
};

// Fields of INFO of which there are several: their names are a prefix and what tells them apart.
struct FieldFamily {
  std::string_view prefix;
  std::string_view name;  // in the document
};
constexpr std::array<FieldFamily, 7> kFamilies = {{{"db", "databases"},
                                                   {"shard", "shards"},
                                                   {"slave", "replicas"},
                                                   {"mem_keys_", "types"},
                                                   {"errorstat_", "errors"},
                                                   {"pool_", "pools"},
                                                   {"progress_", "progress"}}};

// What tells a field of this family from the others of it; nothing if it is none.
std::optional<std::string_view> PlaceInFamily(const FieldFamily& family, std::string_view name,
                                              std::string_view value) {
  const bool has_parts = value.find('=') != std::string_view::npos;
  if (!has_parts || !StartsWith(name, family.prefix)) return std::nullopt;
  return name.substr(family.prefix.size());
}

class StatusWriter {
 public:
  explicit StatusWriter(const std::vector<Reply>& replies) : replies_(replies) {}

  std::string Write(int64_t now_unix_ms) {
    out_.Open('{');
    out_.Name("time_unix_ms");
    out_.Number(now_unix_ms);
    Info(ReadInfoFields(replies_[kOfInfo].text));
    Commands();
    Latency();
    Slowlog();
    Hotkeys();
    Cluster();
    failures_.Write(&out_);
    out_.Close('}');
    return out_.document() + "\n";
  }

 private:
  // "keys=1,expires=0" as an object.
  void Parts(std::string_view figures) {
    out_.Open('{');
    for (const std::string_view part : Split(figures, ',')) {
      const size_t equals = part.find('=');
      if (equals == std::string_view::npos) continue;
      out_.Name(part.substr(0, equals));
      out_.Figure(part.substr(equals + 1));
    }
    out_.Close('}');
  }

  void Fields(std::string_view name, const InfoFields& fields) {
    out_.Name(name);
    out_.Open('{');
    for (const auto& [field, value] : fields) {
      const bool is_of_several = std::ranges::any_of(
          kFamilies,
          [&, f = field, v = value](auto& of) { return PlaceInFamily(of, f, v).has_value(); });
      if (is_of_several) continue;
      out_.Name(field);
      // Sixteen hexadecimal digits, which may happen to be a number.
      field == "redis_build_id" ? out_.Text(value) : out_.Figure(value);
    }
    out_.Close('}');
  }

  void Info(const InfoFields& info) {
    Fields("info", info);
    for (const FieldFamily& family : kFamilies) {
      out_.Name(family.name);
      out_.Open('{');
      for (const auto& [name, value] : info) {
        const auto place = PlaceInFamily(family, name, value);
        if (!place) continue;
        out_.Name(*place);
        Parts(value);
      }
      out_.Close('}');
    }
  }

  // Writes the member's name; false if there is nothing to tell, which is told.
  bool Begin(std::string_view name, StatusPart part, char bracket) {
    out_.Name(name);
    const Reply& reply = replies_[part];
    failures_.Note(name, reply);
    if (reply.error() || reply.kind == Reply::Kind::kNull) {
      out_.Null();
      return false;
    }
    out_.Open(bracket);
    return true;
  }

  void Commands() {
    constexpr std::string_view kPrefix = "cmdstat_";
    if (!Begin("commands", kOfCommandStats, '{')) return;
    for (const auto& [name, figures] : ReadInfoFields(replies_[kOfCommandStats].text)) {
      if (!StartsWith(name, kPrefix)) continue;
      out_.Name(name.substr(kPrefix.size()));
      Parts(figures);
    }
    out_.Close('}');
  }

  // command, [calls, …, histogram_usec, [bound, count, …]], …
  void Latency() {
    if (!Begin("latency_us", kOfLatency, '{')) return;
    const std::vector<Reply>& commands = replies_[kOfLatency].elements;
    for (size_t i = 0; i + 1 < commands.size(); i += 2) {
      const std::vector<Reply>& figures = commands[i + 1].elements;
      if (figures.size() < 4) continue;
      out_.Name(commands[i].text);
      Pairs(figures[3].elements);
    }
    out_.Close('}');
  }

  void Pairs(const std::vector<Reply>& elements) {
    out_.Open('[');
    for (size_t i = 0; i + 1 < elements.size(); i += 2) {
      out_.Open('[');
      Value(elements[i]);
      Value(elements[i + 1]);
      out_.Close(']');
    }
    out_.Close(']');
  }

  void Value(const Reply& reply) {
    reply.kind == Reply::Kind::kInteger ? out_.Number(reply.integer) : out_.Text(reply.text);
  }

  void Slowlog() {
    static constexpr std::array<std::string_view, 6> kNames = {
        "id", "time_unix_s", "duration_us", "command", "client", "client_name"};
    if (!Begin("slowlog", kOfSlowlog, '[')) return;
    for (const Reply& entry : replies_[kOfSlowlog].elements) {
      out_.Open('{');
      for (size_t i = 0; i < std::min(entry.elements.size(), kNames.size()); ++i) {
        const Reply& field = entry.elements[i];
        out_.Name(kNames[i]);
        if (field.kind != Reply::Kind::kArray) {
          Value(field);
          continue;
        }
        out_.Open('[');
        for (const Reply& word : field.elements) out_.Text(word.text);
        out_.Close(']');
      }
      out_.Close('}');
    }
    out_.Close(']');
  }

  void Hotkeys() {
    if (!Begin("hotkeys", kOfHotkeys, '{')) return;
    const std::vector<Reply>& fields = replies_[kOfHotkeys].elements.front().elements;
    for (size_t i = 0; i + 1 < fields.size(); i += 2) {
      out_.Name(JsonName(fields[i].text));
      const Reply& value = fields[i + 1];
      value.kind == Reply::Kind::kArray ? Pairs(value.elements) : Value(value);
    }
    out_.Close('}');
  }

  void Cluster() {
    if (!Begin("cluster", kOfClusterInfo, '{')) return;
    Fields("info", ReadInfoFields(replies_[kOfClusterInfo].text));
    if (Begin("nodes", kOfClusterShards, '[')) {
      const auto flags = FlagsByNode();
      for (const Reply& shard : replies_[kOfClusterShards].elements) Shard(shard.elements, flags);
      out_.Close(']');
    }
    Health();
    const std::vector<Reply>& zone = replies_[kOfZone].elements;
    out_.Name("zone");
    zone.size() == 2 ? out_.Text(zone[1].text) : out_.Null();
    out_.Close('}');
  }

  // Names and values in turn; a value that is an array holds more of these.
  void Members(const std::vector<Reply>& fields) {
    for (size_t i = 0; i + 1 < fields.size(); i += 2) {
      out_.Name(JsonName(fields[i].text));
      const Reply& value = fields[i + 1];
      if (value.kind != Reply::Kind::kArray) {
        value.kind == Reply::Kind::kNull ? out_.Null() : Value(value);
        continue;
      }
      out_.Open('[');
      for (const Reply& item : value.elements) {
        out_.Open('{');
        Members(item.elements);
        out_.Close('}');
      }
      out_.Close(']');
    }
  }

  void Health() {
    if (!Begin("health", kOfClusterHealth, '{')) return;
    Members(replies_[kOfClusterHealth].elements);
    out_.Close('}');
  }

  // Lines of CLUSTER NODES: the name, the address, the flags, …
  std::map<std::string_view, std::string_view> FlagsByNode() const {
    std::map<std::string_view, std::string_view> out;
    for (const std::string_view line : Split(replies_[kOfClusterNodes].text, '\n')) {
      const auto words = Split(line, ' ');
      if (words.size() > 2) out.emplace(words[0], words[2]);
    }
    return out;
  }

  // "slots", [first, last, …], "nodes", [[name, value, …]]: the first is the primary, which alone is shown.
  void Shard(const std::vector<Reply>& shard,
             const std::map<std::string_view, std::string_view>& flags) {
    if (shard.size() < 4) return;
    for (const Reply& node : shard[3].elements) {
      if (&node != &shard[3].elements.front()) break;
      out_.Open('{');
      for (size_t i = 0; i + 1 < node.elements.size(); i += 2) {
        const std::string& name = node.elements[i].text;
        out_.Name(JsonName(name));
        Value(node.elements[i + 1]);
        const auto of_node = flags.find(node.elements[i + 1].text);
        if (name != "id" || of_node == flags.end()) continue;
        out_.Name("flags");
        out_.Open('[');
        for (const std::string_view flag : Split(of_node->second, ',')) out_.Text(flag);
        out_.Close(']');
      }
      out_.Name("slots");
      Pairs(shard[1].elements);
      out_.Close('}');
    }
  }

  const std::vector<Reply>& replies_;
  JsonWriter out_;
  FailedParts failures_;
};

}  // namespace

std::vector<std::vector<std::string>> StatusCommands() {
  std::vector<std::vector<std::string>> out(kStatusPartCount);
  out[kOfInfo] = {"INFO"};
  out[kOfCommandStats] = {"INFO", "COMMANDSTATS"};
  out[kOfLatency] = {"LATENCY", "HISTOGRAM"};
  out[kOfSlowlog] = {"SLOWLOG", "GET", "20"};
  out[kOfHotkeys] = {"HOTKEYS", "GET"};
  out[kOfClusterInfo] = {"CLUSTER", "INFO"};
  out[kOfClusterNodes] = {"CLUSTER", "NODES"};
  out[kOfClusterShards] = {"CLUSTER", "SHARDS"};
  out[kOfClusterHealth] = {"CLUSTER", "HEALTH"};
  out[kOfZone] = {"CONFIG", "GET", "cluster-zone"};
  return out;
}

std::string StatusJson(const std::vector<Reply>& replies, int64_t now_unix_ms) {
  return StatusWriter(replies).Write(now_unix_ms);
}

}  // namespace torc
