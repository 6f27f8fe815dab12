#include "http/http_port.h"

#include <fcntl.h>
#include <pthread.h>

#include <utility>

#include "base/log.h"
#include "net/tls_context.h"

namespace torc {

StatusOr<std::unique_ptr<HttpPort>> HttpPort::Start(HttpSession::Parts parts) {
  auto loop = EventLoop::Create();
  if (!loop.ok()) return loop.status();
  return std::unique_ptr<HttpPort>(new HttpPort(std::move(loop).value(), std::move(parts)));
}

HttpPort::HttpPort(std::unique_ptr<EventLoop> loop, HttpSession::Parts parts)
    : loop_(std::move(loop)),
      parts_(std::move(parts)),
      shared_reads_(loop_.get(), parts_.connect),
      every_second_(loop_.get(), [this] {
        for (const auto& connection : connections_) connection->CheckTime();
      }) {
  parts_.loop = loop_.get();
  parts_.shared_reads = &shared_reads_;
  every_second_.StartRepeating(1000);
  thread_ = std::thread([this] {
    pthread_setname_np(pthread_self(), "torc-http");
    Run();
  });
}

HttpPort::~HttpPort() {
  loop_->RequestStop();
  thread_.join();
}

void HttpPort::Run() {
  while (!loop_->stop_requested()) {
    loop_->RunOnce(EventLoop::Wait::kForEvent);
    std::erase_if(connections_, [](const auto& connection) { return connection->ended(); });
    shared_reads_.Flush();
    loop_->EndTurn();
  }
  connections_.clear();
}

void HttpPort::Serve(Stream stream, const TlsContext* tls, HttpOpenness openness) {
  const int descriptor = fcntl(stream.descriptor(), F_DUPFD_CLOEXEC, 0);
  stream.Close();
  if (descriptor < 0) return Log(LogLevel::kWarning, "Accepting HTTP client: no descriptor");
  loop_->Post([this, descriptor, tls, openness] { Take(descriptor, tls, openness); });
}

void HttpPort::Take(int descriptor, const TlsContext* tls, HttpOpenness openness) {
  Stream stream = Stream::Adopt(loop_.get(), descriptor);
  if (!stream.open()) return;
  if (connections_.size() >= kConnectionsMax) {
    const HttpReply reply =
        HttpReply::Text(503, "Too many HTTP connections: use fewer, and keep them alive.");
    if (tls == nullptr) stream.TryWrite(HttpReplyBytes(reply, HttpBody::kSent, HttpEnd::kClose));
    return;
  }
  if (tls != nullptr) stream.StartTls(*tls);
  connections_.push_back(std::make_unique<HttpConnection>(std::move(stream), &parts_, openness));
}

}  // namespace torc
