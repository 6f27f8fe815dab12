#pragma once

// ProxyGate: holds the connections of load balancers (proxy-protocol-from) until their PROXY header
// has come. It reads exactly the header, so what follows, TLS included, is served as any connection.
//
// A balancer may send the header only with its client's first bytes, so a connection may be silent
// here for as long as a client may.

#include <cstddef>
#include <cstdint>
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
  enum class Header : uint8_t {
    kRequired,
    // For ports that others at the balancer's address reach directly. The client's address is not
    // believed, because the clients of a balancer that sends no header could write their own.
    kOptional,
  };
  struct Terms {
    Header header = Header::kRequired;
    int64_t silence_ms_max = 0;  // 0: no limit
    // Whether it counts against maxclients meanwhile. If not, it must be brief.
    bool has_place = false;
  };

  // Both must outlive the gate.
  ProxyGate(EventLoop* loop, const ServerOptions* options);
  ~ProxyGate();

  bool IsListed(const Stream& stream) const;
  // For a listed peer. Never calls `admit` if the header is faulty or late.
  void Take(Stream stream, Terms terms, Admit admit);
  // The connections here that count against maxclients.
  size_t place_count() const { return place_count_; }

 private:
  class Waiting;
  void Refuse(Stream& stream, std::string_view fault);

  EventLoop* loop_;
  const ServerOptions* options_;
  std::list<std::unique_ptr<Waiting>> waiting_;  // at most maxclients of them have no place
  size_t place_count_ = 0;
  MonoUs warn_at_{INT64_MIN};
};

}  // namespace torc
