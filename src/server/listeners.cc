#include "server/listeners.h"

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <optional>
#include <string_view>
#include <utility>

#include "base/log.h"
#include "base/text.h"
#include "config/relative_port.h"
#include "host/system_disk.h"

namespace torc {
namespace {

constexpr const char* kNowhere = "Configured to not listen anywhere, exiting.";

// Before libuv looks: it says "permission denied" of a folder that is not there.
Status CheckUnixFolder(const std::string& path) {
  const std::string folder = FolderOf(path);
  if (::access(folder.c_str(), W_OK | X_OK) == 0) return Status::Ok();
  return Status::IoError("Failed opening Unix socket " + path + ": the folder " + folder + ": " +
                         std::strerror(errno));
}

Status CheckMemcachedPorts(const ServerOptions& options, int64_t tls_port) {
  if (options.memcached_tls_port != 0 && tls_port == 0) {
    return Status::InvalidArgument("memcached-tls-port needs a tls-port as well");
  }
  const int64_t all[] = {options.port, tls_port, AbsolutePort(options.http_port, options.port),
                         options.memcached_port, options.memcached_tls_port};
  for (const int64_t own : {options.memcached_port, options.memcached_tls_port}) {
    if (own == 0 || std::ranges::count(all, own) == 1) continue;
    return Status::InvalidArgument("memcached-port and memcached-tls-port need ports of their own");
  }
  return Status::Ok();
}

}  // namespace

Status Listeners::OpenTcp(const ServerOptions& options, int64_t port, Kind kind,
                          std::vector<Listener>* opened) {
  if (port == 0) return Status::Ok();
  const size_t open_before = opened->size();
  const auto accept = [this, kind](Stream stream) { on_accept_(std::move(stream), kind); };
  if (options.bind.empty()) return Status::Ok();  // bind "": on no address
  for (const std::string& word : options.bind) {
    const bool optional = StartsWith(word, "-");
    const std::string address = optional ? word.substr(1) : word;
    auto listener = Listener::Tcp(loop_, address, static_cast<uint16_t>(port),
                                  static_cast<int>(options.tcp_backlog), accept);
    if (listener.ok()) {
      opened->push_back(std::move(listener).value());
      continue;
    }
    Log(LogLevel::kWarning, "Warning: Could not create server TCP listening socket %s:%d: %s",
        address.c_str(), static_cast<int>(port), listener.status().message().c_str());
    if (!optional) {
      return Status::IoError(
          Format("Failed listening on port %d (tcp), aborting.", static_cast<int>(port)));
    }
  }
  if (opened->size() == open_before) {
    return Status::IoError(
        Format("Failed listening on port %d (tcp), aborting.", static_cast<int>(port)));
  }
  return Status::Ok();
}

StatusOr<std::vector<Listener>> Listeners::OpenPorts(const ServerOptions& options,
                                                     int64_t tls_port) {
  const int64_t http_port = AbsolutePort(options.http_port, options.port);
  if (http_port > UINT16_MAX) return Status::InvalidArgument("http-port comes to more than 65535");
  std::vector<Listener> opened;
  TORC_RETURN_IF_ERROR(OpenTcp(options, options.port, Kind::kPlain, &opened));
  TORC_RETURN_IF_ERROR(OpenTcp(options, tls_port, Kind::kTls, &opened));
  TORC_RETURN_IF_ERROR(OpenTcp(options, http_port, Kind::kHttp, &opened));
  for (const auto& [port, kind] : further_) {
    // CONFIG SET may have switched TLS off.
    if (!IsEncrypted(kind) || tls_port != 0)
      TORC_RETURN_IF_ERROR(OpenTcp(options, port, kind, &opened));
  }
  return opened;
}

Status Listeners::Open(const ServerOptions& options, int64_t tls_port) {
  TORC_RETURN_IF_ERROR(CheckMemcachedPorts(options, tls_port));
  AddPort(static_cast<uint16_t>(options.memcached_port), Kind::kMemcached);
  AddPort(static_cast<uint16_t>(options.memcached_tls_port), Kind::kMemcachedTls);
  auto tcp = OpenPorts(options, tls_port);
  if (!tcp.ok()) return tcp.status();
  if (!options.unix_socket.empty()) {
    TORC_RETURN_IF_ERROR(CheckUnixFolder(options.unix_socket));
    std::optional<uint32_t> permissions;
    if (options.unix_socket_permissions != 0) {
      permissions = static_cast<uint32_t>(options.unix_socket_permissions);
    }
    auto listener = Listener::Unix(
        loop_, options.unix_socket, permissions, static_cast<int>(options.tcp_backlog),
        [this](Stream stream) { on_accept_(std::move(stream), Kind::kPlain); });
    if (!listener.ok()) {
      return Status::IoError("Failed opening Unix socket: bind: " + listener.status().message());
    }
    unix_.push_back(std::move(listener).value());
  }
  tcp_ = std::move(tcp).value();
  if (tcp_.empty() && unix_.empty()) {
    return Status::InvalidArgument(kNowhere);
  }
  return Status::Ok();
}

Status Listeners::Check(const ServerOptions& options, int64_t tls_port) {
  TORC_RETURN_IF_ERROR(CheckMemcachedPorts(options, tls_port));
  const bool wants_tcp = (options.port != 0 || tls_port != 0) && !options.bind.empty();
  if (!wants_tcp && options.unix_socket.empty()) return Status::InvalidArgument(kNowhere);
  if (!options.unix_socket.empty()) TORC_RETURN_IF_ERROR(CheckUnixFolder(options.unix_socket));
  Status status;
  size_t possible = 0;
  for (const std::string& word : options.bind) {
    if (!wants_tcp) break;
    const bool optional = StartsWith(word, "-");
    // At a port of the system's choice.
    const auto listener = Listener::Tcp(loop_, word.substr(optional ? 1 : 0), 0, 1, [](Stream) {});
    possible += listener.ok() ? 1 : 0;
    if (listener.ok()) continue;
    status = Status(listener.status()).WithContext("bind " + word);
    if (!optional) return status;
  }
  return wants_tcp && possible == 0 ? status : Status::Ok();
}

Status Listeners::ReopenTcp(const ServerOptions& options, int64_t tls_port) {
  // The port may stay the same: the old sockets must be gone before the new ones can be bound.
  std::vector<Listener> old;
  old.swap(tcp_);
  old.clear();
  loop_->RunOnce(EventLoop::Wait::kDontWait);
  auto opened = OpenPorts(options, tls_port);
  if (!opened.ok()) return opened.status();
  tcp_ = std::move(opened).value();
  return Status::Ok();
}

}  // namespace torc
