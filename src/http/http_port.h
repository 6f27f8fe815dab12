#pragma once

// The HTTP port: a thread of its own for its clients, so that no shard waits for them.

#include <memory>
#include <thread>
#include <vector>

#include "http/http_connection.h"
#include "http/http_session.h"
#include "http/shared_reads.h"
#include "net/event_loop.h"
#include "net/timer.h"
#include "torc/status.h"

namespace torc {

class TlsContext;

class HttpPort {
 public:
  static constexpr size_t kConnectionsMax = 256;
  enum class Sending : bool { kByWrite, kByRing };  // a ring only where the kernel allows it

  // `parts` without loop and shared reads; what it points to must outlive the port.
  static StatusOr<std::unique_ptr<HttpPort>> Start(HttpSession::Parts parts, Sending sending);
  // Ends all connections.
  ~HttpPort();
  HttpPort(const HttpPort&) = delete;
  HttpPort& operator=(const HttpPort&) = delete;

  // A new connection, on its loop's thread. `tls`, if not null, stays until the thread has taken the
  // connection over.
  void Serve(Stream stream, const TlsContext* tls, HttpOpenness openness);

 private:
  HttpPort(std::unique_ptr<EventLoop> loop, HttpSession::Parts parts, Sending sending);
  void Run(Sending sending);
  // `ring` may be null.
  void SendReplies(SocketRing* ring);
  void Take(int descriptor, const TlsContext* tls, HttpOpenness openness);

  std::unique_ptr<EventLoop> loop_;
  HttpSession::Parts parts_;
  SharedReads shared_reads_;
  std::vector<std::unique_ptr<HttpConnection>> connections_;
  Timer every_second_;
  std::thread thread_;
};

}  // namespace torc
