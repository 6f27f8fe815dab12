#include "host/peer_socket.h"

#include <poll.h>
#include <sys/socket.h>
#include <time.h>

#include <array>
#include <cerrno>
#include <cstring>
#include <utility>

namespace torc {
namespace {

constexpr long kWaitNs = 200'000;
// Nothing proves who answers, and an address that the name had long ago may be another server's now.
constexpr int64_t kStaleAddressUsMax = 600'000'000;

Status SocketError() {
  return Status::IoError(std::strerror(errno));
}

// A short wait until the socket can do one of these things; whether it can.
bool IsReady(int descriptor, short events) {
  pollfd waited{.fd = descriptor, .events = events, .revents = 0};
  const timespec time{.tv_sec = 0, .tv_nsec = kWaitNs};
  return ppoll(&waited, 1, &time, nullptr) > 0;
}

}  // namespace

PeerSocket::PeerSocket(const std::string& host, uint16_t port, const TlsContext* tls) {
  if (tls != nullptr) tls_ = std::make_unique<TlsSession>(*tls, TlsSide::kClient);
  failure_ = Dial(host, port);
}

Status PeerSocket::Dial(const std::string& host, uint16_t port) {
  auto loop = EventLoop::Create();
  if (!loop.ok()) return loop.status();
  loop_ = std::move(loop).value();
  const auto on_done = [this](StatusOr<Stream> stream) {
    failure_ = stream.status();
    if (stream.ok()) stream_ = std::move(stream).value();
  };
  auto dialled = Connector::Dial(loop_.get(), host, port, Connector::Reach::kAnywhere, on_done,
                                 {.stale_us_max = kStaleAddressUsMax});
  if (!dialled.ok()) return dialled.status();
  connector_ = std::move(dialled).value();
  return Status::Ok();
}

Status PeerSocket::AwaitConnection() {
  if (connector_.active()) loop_->RunOnce(EventLoop::Wait::kDontWait);
  if (connector_.active()) {
    const timespec time{.tv_sec = 0, .tv_nsec = kWaitNs};
    nanosleep(&time, nullptr);
  }
  return failure_;
}

Status PeerSocket::Send(Buffer* out) {
  if (tls_ != nullptr && !tls_->handshaking() && !out->empty()) {
    if (!tls_->Seal(out->view())) return Status::IoError(tls_->error());
    out->Clear();
  }
  Buffer& bytes = tls_ == nullptr ? *out : tls_->sealed();
  if (bytes.empty()) return Status::Ok();
  const ssize_t count = send(stream_.descriptor(), bytes.data(), bytes.size(), MSG_NOSIGNAL);
  if (count > 0) bytes.Consume(static_cast<size_t>(count));
  return count >= 0 || errno == EAGAIN || errno == EINTR ? Status::Ok() : SocketError();
}

Status PeerSocket::Receive(Buffer* in) {
  std::array<char, size_t{16} << 10> arrived;
  const ssize_t count = recv(stream_.descriptor(), arrived.data(), arrived.size(), 0);
  if (count == 0) return Status::IoError("it has closed the connection");
  if (count < 0) return errno == EAGAIN || errno == EINTR ? Status::Ok() : SocketError();
  const std::string_view bytes(arrived.data(), static_cast<size_t>(count));
  if (tls_ == nullptr) {
    in->Append(bytes);
    return Status::Ok();
  }
  tls_->Feed(bytes);
  while (true) {
    char* const to = in->Reserve(arrived.size());
    const size_t read = tls_->Read({to, arrived.size()});
    if (read == 0) break;
    in->Commit(read);
  }
  return tls_->ended() ? Status::IoError(tls_->error()) : Status::Ok();
}

Status PeerSocket::Continue(Buffer* out, Buffer* in) {
  if (!connected()) {
    TORC_RETURN_IF_ERROR(AwaitConnection());
    if (!connected() || tls_ == nullptr) return Status::Ok();
    char nothing = 0;
    tls_->Read({&nothing, 1});  // it begins the handshake
  }
  TORC_RETURN_IF_ERROR(Send(out));
  const bool has_more = !out->empty() || (tls_ != nullptr && !tls_->sealed().empty());
  const auto events = static_cast<short>(has_more ? POLLIN | POLLOUT : POLLIN);
  return IsReady(stream_.descriptor(), events) ? Receive(in) : Status::Ok();
}

}  // namespace torc
