#include "node/cluster_options.h"

#include <algorithm>
#include <initializer_list>
#include <limits>

#include "base/key_slot.h"
#include "base/text.h"
#include "cluster/placement.h"

namespace torc::cluster {
namespace {

constexpr int kMaxPort = std::numeric_limits<uint16_t>::max();
constexpr int64_t kDatabasesMax = 10'000;
constexpr int64_t kReplaceAfterMax = 365 * 86'400;

constexpr ConfigChoice kDurabilities[] = {{"os", static_cast<int>(Durability::kOs)},
                                          {"disk", static_cast<int>(Durability::kDisk)},
                                          {"mem", static_cast<int>(Durability::kMem)}};

constexpr ConfigChoice kWriteCopies[] = {{"majority", static_cast<int>(WriteCopies::kMost)},
                                         {"all", static_cast<int>(WriteCopies::kAll)},
                                         {"1", static_cast<int>(WriteCopies::kOne)}};

Status CheckSlotStats(ConfigWords words) {
  const auto is_one_of = [](const std::string& word, std::initializer_list<const char*> known) {
    return std::any_of(known.begin(), known.end(),
                       [&](const char* name) { return EqualsIgnoreCase(word, name); });
  };
  const bool is_alone = words.size() == 1 && is_one_of(words[0], {"yes", "no"});
  const bool are_figures =
      !words.empty() && std::all_of(words.begin(), words.end(), [&](auto& word) {
        return is_one_of(word, {"cpu", "net", "mem"});
      });
  if (is_alone || are_figures) return Status::Ok();
  return Status::InvalidArgument("argument must be 'yes' or 'no', or any of cpu, net and mem");
}

void DeclareLiveOptions(ConfigRegistry& config, LiveOptions* options) {
  config.Integer({.name = "cluster-move-partitions", .min = 1, .max = 64},
                 &options->move_partitions);
  config.Memory({.name = "cluster-move-rate"}, &options->move_bytes_per_s);
  config.Integer({.name = "cluster-move-slice-us", .min = 1, .max = 100'000},
                 &options->move_slice_us);
  config.Memory({.name = "cluster-log-memory", .min = 1 << 20}, &options->log_memory_bytes);
}

}  // namespace

StatusOr<NodeAddress> ParseNodeAddress(const std::string& text) {
  const size_t colon = text.rfind(':');
  const int64_t port = colon == std::string::npos
                           ? 0
                           : ParseInt64(std::string_view(text).substr(colon + 1)).value_or(0);
  std::string host = text.substr(0, colon);
  if (host.size() > 2 && host.front() == '[' && host.back() == ']') {
    host = host.substr(1, host.size() - 2);
  }
  if (port < 1 || port > kMaxPort - kBusPortOffset || host.empty()) {
    return Status::InvalidArgument("'" + text +
                                   "' is no node's address: write host:port, with a port up to " +
                                   std::to_string(kMaxPort - kBusPortOffset));
  }
  if (host.size() > kHostBytesMax) {
    return Status::InvalidArgument("the host name in '" + text + "' has more than " +
                                   std::to_string(kHostBytesMax) + " bytes");
  }
  return NodeAddress{.host = std::move(host),
                     .bus_port = static_cast<uint16_t>(port + kBusPortOffset),
                     .port = static_cast<uint16_t>(port)};
}

void DeclareClusterOptions(ConfigRegistry& config, ClusterOptions* options) {
  const auto immutable = [](std::string_view name) {
    return ParameterSpec{.name = name, .immutable = true};
  };
  DeclareLiveOptions(config, &options->live);
  config.YesNo(immutable("cluster-enabled"), &options->enabled);
  config.Text(immutable("cluster-name"), &options->name, {}, [](const std::string& name) {
    return name.empty() ? Status::InvalidArgument("cluster-name can't be empty") : Status::Ok();
  });
  config.Words(immutable("cluster-nodes"), &options->nodes, {}, [](ConfigWords words) {
    for (const std::string& word : words) {
      if (word.empty()) continue;
      const auto address = ParseNodeAddress(word);
      if (!address.ok()) return address.status();
    }
    return Status::Ok();
  });
  config.Integer({.name = "cluster-copies", .min = 1, .max = kCopiesMax, .immutable = true},
                 &options->copies);
  config.Enum({.name = "write-copies"}, kWriteCopies, &options->write_copies);
  config.Words(
      {.name = "cluster-slot-stats-enabled"}, &options->slot_stats,
      [options] {
        options->counts_slots = !EqualsIgnoreCase(options->slot_stats.at(0), "no");
        return Status::Ok();
      },
      CheckSlotStats);
  config.YesNo(immutable("cluster-forward"), &options->forwards);
  config.Words(immutable("cluster-available-prefix"), &options->available_prefixes);
  config.Integer({.name = "cluster-partitions", .min = 1, .max = kSlotCount, .immutable = true},
                 &options->partitions);
  config.Integer({.name = "cluster-databases", .min = 1, .max = kDatabasesMax, .immutable = true},
                 &options->databases);
  config.Integer(
      {.name = "cluster-replace-after", .min = 1, .max = kReplaceAfterMax, .immutable = true},
      &options->replace_after_s);
  config.Integer({.name = "cluster-port", .min = 0, .max = kMaxPort, .immutable = true},
                 &options->port);
  config.Enum(immutable("cluster-durability"), kDurabilities, &options->durability);
  config.Text({.name = "cluster-secret", .immutable = true, .sensitive = true}, &options->secret);
  config.Text(immutable("cluster-zone"), &options->zone);
  config.Integer({.name = "cluster-weight", .min = 1, .max = 1000, .immutable = true},
                 &options->weight);
  config.Text(immutable("cluster-announce-ip"), &options->announce_host);
  config.Integer({.name = "cluster-announce-port", .min = 0, .max = kMaxPort, .immutable = true},
                 &options->announce_port);
}

}  // namespace torc::cluster
