#pragma once

// The sockets a server accepts on: each bind address, and the Unix socket.

#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "config/server_options.h"
#include "loop/connection.h"
#include "net/event_loop.h"
#include "net/listener.h"
#include "torc/status.h"

namespace torc {

class Listeners {
 public:
  enum class Kind : uint8_t {
    kPlain,
    kTls,
    kHttp,
    kSentinel,
    kSentinelTls,
    kStandalone,
    kStandaloneTls,
    kMemcached,
    kMemcachedTls
  };
  static bool IsEncrypted(Kind kind) {
    return kind == Kind::kTls || kind == Kind::kSentinelTls || kind == Kind::kStandaloneTls ||
           kind == Kind::kMemcachedTls;
  }
  static ClientProtocol ProtocolOf(Kind kind) {
    if (kind == Kind::kSentinel || kind == Kind::kSentinelTls) return ClientProtocol::kSentinel;
    return kind >= Kind::kMemcached ? ClientProtocol::kMemcached : ClientProtocol::kResp;
  }
  using OnAccept = std::function<void(Stream, Kind)>;
  Listeners(EventLoop* loop, OnAccept on_accept) : loop_(loop), on_accept_(std::move(on_accept)) {}

  // A further port for clients, from the next Open on; 0: none.
  void AddPort(uint16_t port, Kind kind) { further_.emplace_back(port, kind); }
  // Opens all, or none and says why.
  Status Open(const ServerOptions& options, int64_t tls_port);
  // Whether Open could, but for ports and sockets that are taken: perhaps by this very server.
  Status Check(const ServerOptions& options, int64_t tls_port);
  // Replaces the TCP sockets by those that the options now ask for; on failure the old ones stay.
  Status ReopenTcp(const ServerOptions& options, int64_t tls_port);
  void Close() {
    tcp_.clear();
    unix_.clear();
  }

 private:
  // On every address of `bind`, at this port (0: nowhere), behind what is open.
  Status OpenTcp(const ServerOptions& options, int64_t port, Kind kind,
                 std::vector<Listener>* opened);
  StatusOr<std::vector<Listener>> OpenPorts(const ServerOptions& options, int64_t tls_port);

  EventLoop* loop_;
  OnAccept on_accept_;
  std::vector<std::pair<uint16_t, Kind>> further_;
  std::vector<Listener> tcp_;
  std::vector<Listener> unix_;
};

}  // namespace torc
