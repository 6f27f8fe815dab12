#include "config/server_options.h"

#include <algorithm>
#include <limits>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "base/text.h"
#include "base/user_data.h"
#include "command/acl/audit_log.h"
#include "host/locale_settings.h"
#include "net/ip_address.h"

namespace torc {
namespace {

Status CheckIpRanges(ConfigWords words) {
  for (const std::string& word : words) {
    if (word.empty() || IpRange::Parse(word).has_value()) continue;
    return Status::InvalidArgument("'" + word + "' is no IP address, or range such as 10.0.0.0/24");
  }
  return Status::Ok();
}

constexpr ConfigChoice kLogLevels[] = {{"debug", static_cast<int>(LogLevel::kDebug)},
                                       {"verbose", static_cast<int>(LogLevel::kVerbose)},
                                       {"notice", static_cast<int>(LogLevel::kNotice)},
                                       {"warning", static_cast<int>(LogLevel::kWarning)},
                                       {"nothing", static_cast<int>(LogLevel::kNothing)}};

constexpr ConfigChoice kAuditedEvents[] = {
    {"none", 0}, {"logins", kAuditsLogins}, {"admin", kAuditsCommands}};

constexpr ConfigChoice kAccess[] = {{"no", static_cast<int>(ProtectedAccess::kNo)},
                                    {"yes", static_cast<int>(ProtectedAccess::kYes)},
                                    {"local", static_cast<int>(ProtectedAccess::kLocal)}};

constexpr ConfigChoice kLogLines[] = {{"legacy", static_cast<int>(LogStyle::Line::kLegacy)},
                                      {"logfmt", static_cast<int>(LogStyle::Line::kLogfmt)},
                                      {"json", static_cast<int>(LogStyle::Line::kJson)}};

constexpr ConfigChoice kLogTimes[] = {
    {"legacy", static_cast<int>(LogStyle::Time::kLegacy)},
    {"iso8601", static_cast<int>(LogStyle::Time::kIso8601)},
    {"milliseconds", static_cast<int>(LogStyle::Time::kMilliseconds)}};

constexpr ConfigChoice kSupervisedModes[] = {
    {"upstart", static_cast<int>(SupervisedMode::kUpstart)},
    {"systemd", static_cast<int>(SupervisedMode::kSystemd)},
    {"auto", static_cast<int>(SupervisedMode::kAuto)},
    {"no", static_cast<int>(SupervisedMode::kNo)}};

constexpr ConfigChoice kCertificateUsers[] = {
    {"off", static_cast<int>(CertificateUser::kOff)},
    {"CN", static_cast<int>(CertificateUser::kCommonName)},
    {"URI", static_cast<int>(CertificateUser::kUri)}};

constexpr ConfigChoice kPipelineOrders[] = {{"relaxed", static_cast<int>(PipelineOrder::kRelaxed)},
                                            {"writes", static_cast<int>(PipelineOrder::kWrites)},
                                            {"strict", static_cast<int>(PipelineOrder::kStrict)}};

// The same action, but for the words in which CONFIG SET says that it failed; the log knows more.
ConfigApply InWords(const ConfigApply& apply, std::string words) {
  if (!apply) return {};
  return [apply, words = std::move(words)] {
    return apply().ok() ? Status::Ok() : Status::IoError(words);
  };
}

// A port or "+N", stored as config/relative_port.h says.
CustomParameter RelativePort(int64_t* field) {
  const auto set = [field](ConfigWords words, ConfigSource) {
    const std::string_view text = words.empty() ? std::string_view() : words[0];
    const bool is_relative = text.starts_with('+');
    const std::optional<uint64_t> number = ParseUint64(text.substr(is_relative ? 1 : 0));
    if (!number || *number > UINT16_MAX || (is_relative && *number == 0)) {
      return Status::InvalidArgument(
          "argument must be a port, 0 for none, or +N for N above the clients' port");
    }
    *field = static_cast<int64_t>(*number) * (is_relative ? -1 : 1);
    return Status::Ok();
  };
  const auto get = [field] {
    return *field < 0 ? "+" + std::to_string(-*field) : std::to_string(*field);
  };
  return {.set = set, .get = get, .one_word = true};
}

}  // namespace

void DeclareServerOptions(ConfigRegistry& config, ServerOptions* options,
                          const ServerOptionHooks& hooks) {
  constexpr int64_t kInt32Max = std::numeric_limits<int32_t>::max();
  constexpr int64_t kUint32Max = std::numeric_limits<uint32_t>::max();
  config.Words({.name = "bind"}, &options->bind,
               InWords(hooks.listen_again, "Failed to bind to specified addresses."));
  config.Integer({.name = "port", .min = 0, .max = 65535}, &options->port,
                 InWords(hooks.listen_again, "Unable to listen on this port. Check server logs."));
  config.Custom({.name = "http-port"}, RelativePort(&options->http_port),
                InWords(hooks.listen_again, "Unable to listen on this port. Check server logs."));
  config.Integer({.name = "memcached-port", .min = 0, .max = 65535, .immutable = true},
                 &options->memcached_port);
  config.Integer({.name = "memcached-tls-port", .min = 0, .max = 65535, .immutable = true},
                 &options->memcached_tls_port);
  config.Memory({.name = "memcached-item-size-max", .min = 1 << 10, .max = 512 << 20},
                &options->memcached_value_bytes_max);
  config.Text({.name = "unixsocket", .immutable = true}, &options->unix_socket);
  config.Integer(
      {.name = "unixsocketperm", .min = 0, .max = 0777, .immutable = true, .octal = true},
      &options->unix_socket_permissions);
  config.Integer({.name = "tcp-backlog", .min = 0, .max = kInt32Max, .immutable = true},
                 &options->tcp_backlog);
  config.Integer({.name = "tcp-keepalive", .min = 0, .max = kInt32Max}, &options->tcp_keepalive_s);
  config.Enum({.name = "tls-auth-clients-user"}, kCertificateUsers, &options->certificate_user);
  config.Integer({.name = "timeout", .min = 0, .max = kInt32Max}, &options->timeout_s);
  config.Integer({.name = "maxclients", .min = 1, .max = kUint32Max}, &options->clients_max,
                 hooks.limit_clients);
  config.Words({.name = "proxy-protocol-from"}, &options->proxies, {}, CheckIpRanges);
  config.YesNo({.name = "protected-mode"}, &options->protected_mode);
  config.Enum({.name = "enable-protected-configs", .immutable = true}, kAccess,
              &options->protected_configs);
  config.MemoryOrPercent({.name = "maxmemory-clients"}, &options->clients_memory_max);
  config.Memory({.name = "client-query-buffer-limit", .min = 1 << 20},
                &options->query_buffer_bytes_max);
  DeclareOutputLimits(config, &options->output_limits);
  config.Text({.name = "logfile", .immutable = true}, &options->log_file);
  config.Enum({.name = "loglevel"}, kLogLevels, &options->log_level, hooks.open_log);
  config.Enum({.name = "log-format"}, kLogLines, &options->log_style.line, hooks.open_log);
  config.Enum({.name = "log-timestamp-format"}, kLogTimes, &options->log_style.time,
              hooks.open_log);
  config.YesNo({.name = "hide-user-data-from-log"}, &options->hides_user_data, hooks.open_log);
  config.FlagSet({.name = "log-audit"}, kAuditedEvents, &options->audited_events, hooks.open_log);
  config.Integer({.name = "busy-poll-us", .min = 0, .max = 10000}, &options->busy_poll_us);
  config.Integer({.name = "hz", .min = 0, .max = kInt32Max}, &options->hz, [options] {
    options->hz = std::clamp(options->hz, kHzMin, kHzMax);
    return Status::Ok();
  });
  config.Integer({.name = "threads", .min = 0, .max = 64, .immutable = true}, &options->threads);
  config.YesNo({.name = "pin-threads", .immutable = true}, &options->pin_threads);
  config.Enum({.name = "pipeline-order"}, kPipelineOrders, &options->pipeline_order);
  config.YesNo({.name = "io-uring", .immutable = true}, &options->io_uring);
  config.Text({.name = "locale-collate"}, &options->locale_collate,
              [options] { return UseCollation(options->locale_collate); });
  config.Text({.name = "dir", .is_protected = true}, &options->working_directory,
              hooks.change_directory);
  config.Text({.name = "pidfile", .immutable = true}, &options->supervision.pid_file);
  config.YesNo({.name = "daemonize", .immutable = true}, &options->supervision.daemonize);
  config.Enum({.name = "supervised", .immutable = true}, kSupervisedModes,
              &options->supervision.supervised);
}

Status ApplyLogOptions(const ServerOptions& options, TextLog* log) {
  SetLogLevel(options.log_level);
  log->SetStyle(options.log_style);
  HideUserData(options.hides_user_data);
  SetAuditedEvents(options.audited_events);
  return Status::Ok();
}

}  // namespace torc
