#pragma once

// PeerSocket: a connection to another server outside of the server's event loops, plain or over TLS. See
// command/peer_talk.h.

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "command/peer_talk.h"
#include "net/connector.h"
#include "net/event_loop.h"
#include "net/stream.h"
#include "net/tls_session.h"

namespace torc {

class PeerSocket final : public PeerTalk {
 public:
  // `tls`: null for a plain one.
  PeerSocket(const std::string& host, uint16_t port, const TlsContext* tls);
  PeerSocket(const PeerSocket&) = delete;
  PeerSocket& operator=(const PeerSocket&) = delete;

  Status Continue(Buffer* out, Buffer* in) override;
  bool connected() const override { return stream_.open(); }

 private:
  Status Dial(const std::string& host, uint16_t port);
  Status AwaitConnection();
  Status Send(Buffer* out);
  Status Receive(Buffer* in);

  std::unique_ptr<EventLoop> loop_;  // runs only until the dial ends
  Connector connector_;
  Stream stream_;  // only its descriptor is used
  Status failure_;
  std::unique_ptr<TlsSession> tls_;  // null: plain
};

}  // namespace torc
