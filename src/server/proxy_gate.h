#pragma once

// ProxyGate: holds the connections of load balancers (proxy-protocol-from) until their PROXY header
// has come. It reads exactly the header, so what follows, TLS included, is served as any connection.
//
// A listed address must send a header. If that were optional, the clients of a balancer that sends
// none could write their own.

#include <functional>
#include <list>
#include <memory>
#include <string_view>

#include "base/ids.h"
#include "config/server_options.h"
#include "net/stream.h"

namespace torc {

class ProxyGate {
 public:
  using Admit = std::function<void(Stream)>;

  // Both must outlive the gate.
  ProxyGate(EventLoop* loop, const ServerOptions* options);
  ~ProxyGate();

  // Calls `admit` at once unless the peer is listed, and never if its header is faulty or late.
  void Take(Stream stream, Admit admit);

 private:
  class Waiting;
  bool IsListed(const Stream& stream) const;
  void Refuse(Stream& stream, std::string_view fault);

  EventLoop* loop_;
  const ServerOptions* options_;
  std::list<std::unique_ptr<Waiting>> waiting_;  // at most maxclients
  MonoUs warn_at_{INT64_MIN};
};

}  // namespace torc
