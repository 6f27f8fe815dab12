#include "http/http_port.h"

#include <fcntl.h>

#include <algorithm>
#include <utility>

#include "base/log.h"
#include "net/thread_start.h"
#include "net/tls_context.h"

namespace torc {

StatusOr<std::unique_ptr<HttpPort>> HttpPort::Start(HttpSession::Parts parts, Sending sending) {
  auto loop = EventLoop::Create();
  if (!loop.ok()) return loop.status();
  return std::unique_ptr<HttpPort>(
      new HttpPort(std::move(loop).value(), std::move(parts), sending));
}

HttpPort::HttpPort(std::unique_ptr<EventLoop> loop, HttpSession::Parts parts, Sending sending)
    : loop_(std::move(loop)),
      parts_(std::move(parts)),
      shared_reads_(loop_.get(), parts_.connect),
      every_second_(loop_.get(), [this] {
        for (const auto& connection : connections_) connection->CheckTime();
      }) {
  parts_.loop = loop_.get();
  parts_.shared_reads = &shared_reads_;
  every_second_.StartRepeating(1000);
  thread_ = std::thread([this, sending] {
    BeginThread("torc-http");
    Run(sending);
  });
}

HttpPort::~HttpPort() {
  loop_->RequestStop();
  thread_.join();
}

void HttpPort::Run(Sending sending) {
  const auto ring = sending == Sending::kByRing ? SocketRing::Create() : nullptr;
  while (!loop_->stop_requested()) {
    const bool has_output = std::ranges::any_of(connections_, &HttpConnection::has_output);
    loop_->RunOnce(has_output ? EventLoop::Wait::kDontWait : EventLoop::Wait::kForEvent);
    SendReplies(ring.get());
    std::erase_if(connections_, [](const auto& connection) { return connection->ended(); });
    shared_reads_.Flush();
    loop_->EndTurn();
  }
  connections_.clear();
}

void HttpPort::SendReplies(SocketRing* ring) {
  static_assert(kConnectionsMax <= SocketRing::kOperationsMax);
  std::vector<HttpConnection*> added;
  for (const auto& connection : connections_) {
    if (!connection->has_output()) continue;
    if (ring != nullptr && connection->AddOutputTo(*ring)) {
      added.push_back(connection.get());
    } else {
      connection->SendOutput(0);
    }
  }
  if (added.empty()) return;
  const std::vector<int>& results = ring->Submit();
  for (size_t i = 0; i < added.size(); ++i) {
    // After an error the connection's own write finds out what is wrong.
    added[i]->SendOutput(static_cast<size_t>(std::max(results[i], 0)));
  }
}

void HttpPort::Serve(Stream stream, const TlsContext* tls, HttpOpenness openness) {
  const int descriptor = fcntl(stream.descriptor(), F_DUPFD_CLOEXEC, 0);
  stream.Close();
  if (descriptor < 0)
    return Log(LogLevel::kWarning,
               "Accepting HTTP client: no descriptor. Raise ulimit -n, or LimitNOFILE");
  loop_->Post([this, descriptor, tls, openness] { Take(descriptor, tls, openness); });
}

void HttpPort::Take(int descriptor, const TlsContext* tls, HttpOpenness openness) {
  Stream stream = Stream::Adopt(loop_.get(), descriptor);
  if (!stream.open()) return;
  if (connections_.size() >= kConnectionsMax) {
    const HttpReply reply =
        HttpReply::Text(503, "Too many HTTP connections: use fewer, and keep them alive.");
    if (tls == nullptr)
      stream.TryWrite(
          HttpReplyBytes(reply, HttpBody::kSent, HttpEnd::kClose, parts_.clock->WallMs()));
    return;
  }
  if (tls != nullptr) stream.StartTls(*tls);
  connections_.push_back(std::make_unique<HttpConnection>(std::move(stream), &parts_, openness));
}

}  // namespace torc
