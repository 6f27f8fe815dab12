#include "node/shared/cluster_options.h"

#include <arpa/inet.h>

#include <algorithm>
#include <cctype>
#include <initializer_list>
#include <limits>

#include "base/config_words.h"
#include "base/key_slot.h"
#include "base/text.h"
#include "cluster/placement/placement.h"

namespace torc::cluster {
namespace {

constexpr int kMaxPort = std::numeric_limits<uint16_t>::max();
constexpr size_t kZoneBytesMax = 512;  // as the topology takes
constexpr int64_t kDatabasesMax = 10'000;
constexpr int64_t kReplaceAfterMax = 365 * 86'400;

constexpr ConfigChoice kDurabilities[] = {{"os", static_cast<int>(DurabilitySetting::kOs)},
                                          {"disk", static_cast<int>(DurabilitySetting::kDisk)},
                                          {"mem", static_cast<int>(DurabilitySetting::kMem)},
                                          {"none", static_cast<int>(DurabilitySetting::kNone)}};

constexpr ConfigChoice kOnQuorumLoss[] = {{"wait", static_cast<int>(OnQuorumLoss::kWait)},
                                          {"best-copy", static_cast<int>(OnQuorumLoss::kBestCopy)},
                                          {"empty", static_cast<int>(OnQuorumLoss::kEmpty)}};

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

Status CheckKeyTags(ConfigWords patterns) {
  constexpr size_t kPatternsMax = 32;
  constexpr size_t kPatternBytesMax = 256;
  if (patterns.size() > kPatternsMax)
    return Status::InvalidArgument(Format("it takes at most %zu patterns", kPatternsMax));
  for (const std::string& pattern : patterns) {
    if (pattern.size() > kPatternBytesMax)
      return Status::InvalidArgument(Format("a pattern has at most %zu bytes", kPatternBytesMax));
    if (pattern.find_first_of(" {}?[") != std::string::npos) {
      return Status::InvalidArgument(
          "'" + pattern + "' has a blank, a brace, ? or [. The only wildcard is *, as in bull:*:");
    }
    for (const std::string_view segment : Split(pattern, ':')) {
      if (segment.find('*') >= segment.size() - 1) continue;
      return Status::InvalidArgument("in '" + pattern +
                                     "' a * must be last or stand before a colon: it matches up "
                                     "to the key's next colon");
    }
  }
  return Status::Ok();
}

constexpr ConfigChoice kReadCopies[] = {{"strong", static_cast<int>(ReadCopies::kMost)},
                                        {"majority", static_cast<int>(ReadCopies::kMost)},
                                        {"session", static_cast<int>(ReadCopies::kSession)},
                                        {"eventual", static_cast<int>(ReadCopies::kOne)},
                                        {"nearest", static_cast<int>(ReadCopies::kNearest)},
                                        {"1", static_cast<int>(ReadCopies::kOne)}};

constexpr ConfigChoice kBusCompressions[] = {{"far", static_cast<int>(BusCompression::kFar)},
                                             {"zones", static_cast<int>(BusCompression::kZones)},
                                             {"no", static_cast<int>(BusCompression::kNo)}};

constexpr ConfigChoice kEndpointTypes[] = {
    {"ip", static_cast<int>(EndpointType::kIp)},
    {"hostname", static_cast<int>(EndpointType::kHostname)},
    {"unknown-endpoint", static_cast<int>(EndpointType::kUnknown)}};

bool IsHostnameCharacter(unsigned char c) {
  return std::isalnum(c) != 0 || c == '-' || c == '.' || c == '_';
}

std::string WithoutBrackets(const std::string& host) {
  const bool has_them = host.size() > 2 && host.front() == '[' && host.back() == ']';
  return has_them ? host.substr(1, host.size() - 2) : host;
}

// Whether it is a host name or an IP address; an IPv6 address may end in %interface.
bool IsHost(const std::string& host) {
  in6_addr address;
  return std::ranges::all_of(host, IsHostnameCharacter) ||
         inet_pton(AF_INET6, host.substr(0, host.find('%')).c_str(), &address) == 1;
}

// Returns "host:port" for "redis://host:port/0".
std::string_view WithoutUrlParts(std::string_view text) {
  for (const std::string_view scheme :
       {"redis://", "rediss://", "valkey://", "valkeys://", "tcp://"}) {
    if (!StartsWith(text, scheme)) continue;
    text.remove_prefix(scheme.size());
    return text.substr(0, text.find('/'));
  }
  return text;
}

// Splits at blanks, commas and semicolons, even within a quoted word.
std::vector<std::string> AddressWords(ConfigWords words) {
  std::vector<std::string> addresses;
  for (std::string word : words) {
    std::ranges::replace_if(
        word, [](char c) { return c == ',' || c == ';' || c == '\t'; }, ' ');
    for (const std::string_view part : Split(word, ' ')) {
      if (part.empty()) continue;
      const std::string_view address = WithoutUrlParts(part);
      if (std::ranges::find(addresses, address) == addresses.end()) addresses.emplace_back(address);
    }
  }
  return addresses;
}

Status CheckAddresses(ConfigWords words) {
  for (const std::string& word : AddressWords(words)) {
    TORC_RETURN_IF_ERROR(ParseNodeAddress(word).status());
  }
  return Status::Ok();
}

Status CheckAnnouncedHost(const std::string& text) {
  const std::string host = WithoutBrackets(text);
  if (!IsHost(host)) {
    return Status::InvalidArgument(
        "cluster-announce-ip takes an IP address or a host name alone: ports go into "
        "cluster-announce-port and cluster-announce-bus-port");
  }
  if (host.size() <= kHostBytesMax) return Status::Ok();
  return Status::InvalidArgument(
      Format("cluster-announce-ip has at most %zu bytes: a longer name, for clients, goes into "
             "cluster-announce-hostname",
             kHostBytesMax));
}

Status CheckZone(const std::string& zone) {
  const bool is_line =
      std::ranges::none_of(zone, [](unsigned char c) { return std::iscntrl(c) != 0; });
  if (is_line && zone.size() <= kZoneBytesMax) return Status::Ok();
  return Status::InvalidArgument(
      Format("a zone's name has at most %zu bytes, and no control characters", kZoneBytesMax));
}

Status CheckHostname(const std::string& name) {
  if (name.size() > NodeMetadata::kTextBytesMax) {
    return Status::InvalidArgument("Hostnames must be less than 256 characters");
  }
  if (std::ranges::all_of(name, IsHostnameCharacter)) return Status::Ok();
  return Status::InvalidArgument(
      "Hostnames may only contain alphanumeric characters, hyphens or dots");
}

template <int kFamily>
Status CheckIp(const std::string& text) {
  in6_addr address;
  const bool fits =
      text.find('\0') == std::string::npos && inet_pton(kFamily, text.c_str(), &address) == 1;
  if (text.empty() || fits) return Status::Ok();
  return Status::InvalidArgument(kFamily == AF_INET ? "Invalid IPv4 address"
                                                    : "Invalid IPv6 address");
}

void DeclareMasterNames(ConfigRegistry& config, std::vector<std::string>* names) {
  const auto set = [=](ConfigWords words, ConfigSource) {
    names->clear();
    for (const std::string& word : words) {
      for (const std::string_view name : Split(word, ' ')) {
        if (!name.empty() && std::ranges::count(*names, name) == 0) names->emplace_back(name);
      }
    }
    return Status::Ok();
  };
  const auto get = [=] { return JoinWords(*names); };
  config.Custom({.name = "sentinel-master-names"}, {.set = set, .get = get});
}

void DeclareSiteOptions(ConfigRegistry& config, LiveOptions* options) {
  config.Enum({.name = "cluster-node-role"}, kNodeRoles, &options->node_metadata.role);
  config.Words({.name = "cluster-leader-zones"}, &options->leader_zones);
  config.Enum({.name = "cluster-bus-compression"}, kBusCompressions, &options->bus_compression);
}

void DeclareLoadOptions(ConfigRegistry& config, LiveOptions* options) {
  constexpr int64_t kDayS = 86'400;
  config.YesNo({.name = "cluster-balance"}, &options->balances);
  config.Integer({.name = "cluster-balance-min-cpu", .min = 1, .max = 100},
                 &options->balance_cpu_percent_min);
  config.Integer({.name = "cluster-hot-key-reads", .min = 0, .max = 1'000'000},
                 &options->hot_key_reads_per_s);
  config.Integer({.name = "cluster-copy-lease-reads", .min = 0, .max = 1'000'000},
                 &options->copy_lease_reads_per_s);
  config.Integer({.name = "cluster-failover-wait", .min = 500, .max = 9000},
                 &options->failover_wait_ms);
  ScaleOptions& scale = options->scale;
  config.Integer({.name = "cluster-scale-cpu", .min = 1, .max = 100}, &scale.cpu_percent);
  config.Integer({.name = "cluster-scale-memory", .min = 1, .max = 100}, &scale.memory_percent);
  config.Integer({.name = "cluster-scale-evictions", .min = 0, .max = INT32_MAX},
                 &scale.evictions_per_s);
  config.Integer({.name = "cluster-scale-up-after", .min = 1, .max = kDayS}, &scale.up_after_s);
  config.Integer({.name = "cluster-scale-down-after", .min = 1, .max = kDayS}, &scale.down_after_s);
}

void DeclareLiveOptions(ConfigRegistry& config, LiveOptions* options) {
  const auto port = [](std::string_view name) {
    return ParameterSpec{.name = name, .max = kMaxPort};
  };
  config.Text({.name = "cluster-zone", .later_name = "availability-zone"}, &options->zone, {},
              CheckZone);
  NodeMetadata& node_metadata = options->node_metadata;
  config.Text({.name = "cluster-announce-hostname"}, &node_metadata.hostname, {}, CheckHostname);
  config.Text({.name = "cluster-announce-client-ipv4"}, &node_metadata.client_ipv4, {},
              CheckIp<AF_INET>);
  config.Text({.name = "cluster-announce-client-ipv6"}, &node_metadata.client_ipv6, {},
              CheckIp<AF_INET6>);
  config.Integer(port("cluster-announce-client-port"), &node_metadata.client_port);
  config.Integer(port("cluster-announce-client-tls-port"), &node_metadata.client_tls_port);
  config.Integer(port("cluster-announce-replica-port"), &node_metadata.replica_port);
  config.Integer(port("cluster-announce-replica-tls-port"), &node_metadata.replica_tls_port);
  config.Integer(port("cluster-announce-bus-port"), &options->announce_bus_port);
  config.Integer(port("cluster-announce-tls-port"), &options->announce_tls_port);
  config.Enum({.name = "cluster-preferred-endpoint-type"}, kEndpointTypes, &options->endpoint_type);
  DeclareMasterNames(config, &options->master_names);
  config.Enum({.name = "cluster-on-quorum-loss"}, kOnQuorumLoss, &options->on_quorum_loss);
  config.Integer({.name = "cluster-replace-after", .min = 1, .max = kReplaceAfterMax},
                 &options->replace_after_s);
  config.Integer({.name = "cluster-heal-after", .min = 0, .max = kReplaceAfterMax},
                 &options->heal_after_s);
  config.Integer({.name = "cluster-version-max",
                  .min = std::to_underlying(ClusterVersion::kOldest),
                  .max = kUsualLiveOptions.version_max},
                 &options->version_max);
  config.Enum({.name = "read-copies"}, kReadCopies, &options->reads.copies);
  config.Integer({.name = "read-max-age", .min = ReadLevel::kAnyAge, .max = INT32_MAX},
                 &options->reads.age_ms_max);
  config.Integer({.name = "cluster-weight", .min = 1, .max = 1000}, &options->weight);
  config.Integer({.name = "cluster-move-partitions", .min = 1, .max = 64},
                 &options->move_partitions);
  config.Memory({.name = "cluster-move-rate"}, &options->move_bytes_per_s);
  config.Integer({.name = "cluster-move-slowdown", .min = 0, .max = 10'000},
                 &options->move_slowdown_percent);
  config.Integer({.name = "cluster-move-slice-us", .min = 1, .max = 100'000},
                 &options->move_slice_us);
  config.Integer({.name = "cluster-compare-interval", .min = 0, .max = INT32_MAX},
                 &options->compare_interval_s);
  config.Memory({.name = "cluster-log-memory", .min = 1 << 20}, &options->log_memory_bytes);
  config.Memory({.name = "cluster-changes-memory"}, &options->changes_memory_bytes);
  config.Memory({.name = "cluster-hint-memory"}, &options->hint_memory_bytes);
  config.Integer({.name = "cluster-hint-max-age", .min = 1, .max = INT32_MAX},
                 &options->hint_age_s);
  config.Integer({.name = "cluster-tombstone-grace", .min = 0, .max = INT32_MAX},
                 &options->tombstone_grace_s);
  config.YesNo({.name = "cluster-available-conditions"}, &options->available_conditions);
}

// Takes a port, or +N for N above the client port, so that nodes on one machine can share a config
// file.
void DeclareRelativePort(ConfigRegistry& config, std::string_view name, GivenPort* port) {
  const auto set = [=](ConfigWords words, ConfigSource) {
    const std::string_view text = words.empty() ? std::string_view() : words[0];
    const std::optional<uint64_t> number = ParseUint64(text.substr(text.starts_with('+') ? 1 : 0));
    if (!number || *number > UINT16_MAX) {
      return Status::InvalidArgument(
          "argument must be a port, 0 for none, or +N for N above the clients' port");
    }
    *port = {static_cast<uint16_t>(*number), text.starts_with('+')};
    return Status::Ok();
  };
  const auto get = [=] { return (port->is_relative ? "+" : "") + std::to_string(port->number); };
  config.Custom({.name = name, .immutable = true}, {.set = set, .get = get, .one_word = true});
}

}  // namespace

StatusOr<NodeAddress> ParseNodeAddress(const std::string& text, int64_t usual_bus_port) {
  const size_t colon = text.rfind(':');
  const std::string_view ports =
      colon == std::string::npos ? "" : std::string_view(text).substr(colon + 1);
  const size_t at = ports.find('@');
  const int64_t port = ParseInt64(ports.substr(0, at)).value_or(0);
  int64_t bus_port =
      usual_bus_port != 0 ? usual_bus_port : std::min<int64_t>(port, kMaxPort) + kBusPortOffset;
  if (at != std::string_view::npos) bus_port = ParseInt64(ports.substr(at + 1)).value_or(0);
  std::string host = WithoutBrackets(text.substr(0, colon));
  if (port < 1 || port > kMaxPort || bus_port < 1 || bus_port > kMaxPort || host.empty() ||
      !IsHost(host)) {
    return Status::InvalidArgument("'" + text +
                                   "' is no node's address: write host:port, with a port up to " +
                                   std::to_string(kMaxPort - kBusPortOffset));
  }
  if (host.size() > kHostBytesMax) {
    return Status::InvalidArgument("the host name in '" + text + "' has more than " +
                                   std::to_string(kHostBytesMax) + " bytes");
  }
  return NodeAddress{.host = std::move(host),
                     .bus_port = static_cast<uint16_t>(bus_port),
                     .port = static_cast<uint16_t>(port)};
}

void NormalizeClusterOptions(ClusterOptions* options) {
  options->nodes = AddressWords(options->nodes);
  options->joins = AddressWords(options->joins);
  options->announce_host = WithoutBrackets(options->announce_host);
  std::erase(options->key_tags, "");
  if (!options->key_tags.empty()) options->forwards = options->crosses_slots = true;
}

std::string KeyTagsOf(const ClusterOptions& options) {
  return JoinWords(options.key_tags);
}

uint8_t LeadPriorityOf(const LiveOptions& options) {
  const std::vector<std::string>& zones = options.leader_zones;
  const auto found = std::ranges::find(zones, options.zone);
  if (options.zone.empty() || found == zones.end()) return 0;
  return static_cast<uint8_t>(std::max<ptrdiff_t>(UINT8_MAX - (found - zones.begin()), 1));
}

bool CountsSlots(const ClusterOptions& options) {
  return !EqualsIgnoreCase(options.slot_stats.at(0), "no");
}

Durability DurabilityOf(const ClusterOptions& options) {
  if (options.durability == DurabilitySetting::kDisk) return Durability::kDisk;
  return options.durability == DurabilitySetting::kOs ? Durability::kOs : Durability::kMem;
}

void DeclareClusterOptions(ConfigRegistry& config, ClusterOptions* options,
                           const ConfigApply& apply_secrets) {
  const auto immutable = [](std::string_view name) {
    return ParameterSpec{.name = name, .immutable = true};
  };
  DeclareLiveOptions(config, &options->live);
  DeclareLoadOptions(config, &options->live);
  DeclareSiteOptions(config, &options->live);
  config.YesNo(immutable("cluster-enabled"), &options->enabled);
  config.Text(immutable("cluster-name"), &options->name, {}, [](const std::string& name) {
    return name.empty() ? Status::InvalidArgument("cluster-name can't be empty") : Status::Ok();
  });
  config.Words(immutable("cluster-nodes"), &options->nodes, {}, CheckAddresses);
  config.Words(immutable("cluster-join"), &options->joins, {}, CheckAddresses);
  config.Integer({.name = "cluster-copies", .min = 1, .max = kCopiesMax, .immutable = true},
                 &options->copies);
  config.Enum({.name = "write-copies"}, kWriteCopies, &options->write_copies);
  config.Words(
      {.name = "cluster-slot-stats-enabled"}, &options->slot_stats,
      [options] {
        options->counts_slots = CountsSlots(*options);
        return Status::Ok();
      },
      CheckSlotStats);
  config.YesNo(immutable("cluster-forward"), &options->forwards);
  config.YesNo(immutable("cluster-cross-slot"), &options->crosses_slots);
  config.Words(immutable("cluster-key-tag"), &options->key_tags, {}, CheckKeyTags);
  config.Words(immutable("cluster-available-prefix"), &options->available_prefixes);
  config.Integer({.name = "cluster-partitions", .min = 1, .max = kSlotCount, .immutable = true},
                 &options->partitions);
  config.Integer({.name = "cluster-databases", .min = 1, .max = kDatabasesMax, .immutable = true},
                 &options->databases);
  config.Integer({.name = "cluster-port", .min = 0, .max = kMaxPort, .immutable = true},
                 &options->port);
  config.Integer(immutable("cluster-replica-port"), &options->replica_port);
  config.Integer(immutable("cluster-replica-tls-port"), &options->replica_tls_port);
  DeclareRelativePort(config, "standalone-port", &options->given_standalone_port);
  DeclareRelativePort(config, "standalone-tls-port", &options->given_standalone_tls_port);
  DeclareRelativePort(config, "sentinel-port", &options->given_sentinel_port);
  DeclareRelativePort(config, "sentinel-tls-port", &options->given_sentinel_tls_port);
  config.Enum(immutable("cluster-durability"), kDurabilities, &options->durability);
  config.Text({.name = "cluster-secret", .sensitive = true}, &options->secret, apply_secrets);
  config.Text({.name = "cluster-secret-accepted", .sensitive = true}, &options->accepted_secret,
              apply_secrets);
  config.Text(immutable("cluster-announce-ip"), &options->announce_host, {}, CheckAnnouncedHost);
  config.Integer({.name = "cluster-announce-port", .min = 0, .max = kMaxPort, .immutable = true},
                 &options->announce_port);
}

}  // namespace torc::cluster
