#include "net/listener.h"

#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <utility>

#include "base/log.h"
#include "net/address_book.h"
#include "net/stream_state.h"
#include "net/timer.h"

namespace torc {
namespace {

// The addresses that may be bound for a literal, a wildcard or a name.
StatusOr<Addresses> AddressesToBind(const std::string& word) {
  const std::string host = word == "*" ? "0.0.0.0" : word == "::*" ? "::" : word;
  if (SocketAddressOf(host, 0).has_value()) return Addresses{host};
  StatusOr<Addresses> found = LookUpAddresses(host);
  if (found.ok()) return found;
  return Status::InvalidArgument("resolving " + word + ": " + found.status().message());
}

enum class SocketLife { kLive, kDead };

// Whether somebody accepts at the socket. A full backlog counts as life.
SocketLife Probe(const sockaddr_un& address) {
  const int probe = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  if (probe < 0) return SocketLife::kLive;
  const auto* const to = reinterpret_cast<const sockaddr*>(&address);
  const bool refused = connect(probe, to, sizeof(address)) != 0 && errno == ECONNREFUSED;
  close(probe);
  return refused ? SocketLife::kDead : SocketLife::kLive;
}

// Makes room for a Unix socket at `path`: nothing there, or a dead server's socket, which is
// removed.
Status ClearPath(const std::string& path) {
  sockaddr_un address{};
  if (path.empty() || path.size() >= sizeof(address.sun_path)) {
    return Status::InvalidArgument("unix socket " + path + ": the path must have 1 to " +
                                   std::to_string(sizeof(address.sun_path) - 1) + " bytes");
  }
  struct stat found {};
  if (lstat(path.c_str(), &found) != 0) return Status::Ok();
  if (!S_ISSOCK(found.st_mode)) {
    return Status::AlreadyExists("unix socket " + path + ": something else than a socket is there");
  }
  address.sun_family = AF_UNIX;
  std::memcpy(address.sun_path, path.data(), path.size());
  if (Probe(address) == SocketLife::kLive) {
    return Status::AlreadyExists("unix socket " + path + ": another server answers there");
  }
  if (unlink(path.c_str()) != 0) {
    return UvError(StatusCode::kIoError, "removing the old unix socket " + path, -errno);
  }
  return Status::Ok();
}

// A socket of the family, not inherited by other programs; or a negative errno.
int NewSocket(int family) {
  const int descriptor = socket(family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  return descriptor >= 0 ? descriptor : -errno;
}

StatusOr<int> BoundTcpSocket(const sockaddr_storage& address, const std::string& what) {
  const int descriptor = NewSocket(address.ss_family);
  if (descriptor < 0) return UvError(StatusCode::kResourceExhausted, what, descriptor);
  const int on = 1;
  setsockopt(descriptor, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on));
  const bool is_v6 = address.ss_family == AF_INET6;
  if (is_v6) setsockopt(descriptor, IPPROTO_IPV6, IPV6_V6ONLY, &on, sizeof(on));
  const socklen_t size_bytes = is_v6 ? sizeof(sockaddr_in6) : sizeof(sockaddr_in);
  if (bind(descriptor, reinterpret_cast<const sockaddr*>(&address), size_bytes) == 0)
    return descriptor;
  const int error = errno;
  close(descriptor);
  const bool taken = error == EADDRINUSE;
  return UvError(taken ? StatusCode::kAlreadyExists : StatusCode::kIoError, what, -error);
}

}  // namespace

// libuv's own listening is not used: where the process has no descriptor left its loop tries the same
// accept for ever, unless it can free a spare one that no other thread takes before it.
struct Listener::State {
  uv_poll_t handle;
  EventLoop* loop = nullptr;
  OnAccept on_accept;
  int descriptor = -1;
  std::string path;             // of a Unix socket: removed with it
  std::unique_ptr<Timer> rest;  // null until accepting has failed

  void Listen() { uv_poll_start(&handle, UV_READABLE, OnReadable); }
  // Who wants to connect waits in the kernel meanwhile.
  void Rest(int error) {
    constexpr uint64_t kRestMs = 50;
    Log(LogLevel::kWarning, "Accepting client connection: %s. Check ulimit -n and free memory",
        std::strerror(error));
    uv_poll_stop(&handle);
    if (rest == nullptr) rest = std::make_unique<Timer>(loop, [this] { Listen(); });
    rest->StartOnce(kRestMs);
  }

  static void OnReadable(uv_poll_t* handle, int /*status*/, int /*events*/) {
    constexpr int kAcceptsMax = 64;  // before others have their turn: some 2 ms
    auto* const state = static_cast<State*>(handle->data);
    for (int i = 0; i < kAcceptsMax && state->descriptor >= 0; ++i) {
      const int accepted =
          accept4(state->descriptor, nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC);
      if (accepted >= 0) {
        Stream stream = Stream::Adopt(state->loop, accepted);
        if (stream.open()) state->on_accept(std::move(stream));
      } else if (errno != EINTR && errno != ECONNABORTED) {
        if (errno != EAGAIN) state->Rest(errno);
        return;
      }
    }
  }
};

void Listener::Closer::operator()(State* state) const {
  state->rest.reset();
  CloseThenDelete(state);
  close(std::exchange(state->descriptor, -1));
  if (!state->path.empty()) unlink(state->path.c_str());
}

StatusOr<Listener> Listener::Open(EventLoop* loop, int descriptor, const std::string& what,
                                  int backlog, OnAccept on_accept) {
  auto state = std::make_unique<State>();
  state->loop = loop;
  state->on_accept = std::move(on_accept);
  int result = listen(descriptor, backlog) == 0 ? 0 : -errno;
  if (result == 0) result = uv_poll_init(UvLoop(loop), &state->handle, descriptor);
  if (result != 0) {
    close(descriptor);
    const bool taken = result == UV_EADDRINUSE;
    return UvError(taken ? StatusCode::kAlreadyExists : StatusCode::kIoError, what, result);
  }
  state->handle.data = state.get();
  state->descriptor = descriptor;
  state->Listen();
  return Listener(state.release());
}

StatusOr<Listener> Listener::Tcp(EventLoop* loop, std::string_view address, uint16_t port,
                                 int backlog, OnAccept on_accept) {
  const std::string host(address);
  const std::string what = "listening on " + host + " port " + std::to_string(port);
  const StatusOr<Addresses> addresses = AddressesToBind(host);
  if (!addresses.ok()) return addresses.status();
  // The first address that this machine has: it may lack IPv6, for example.
  Status failure = Status::InvalidArgument(what + ": the name has no address");
  for (const std::string& text : *addresses) {
    const std::optional<sockaddr_storage> bind_to = SocketAddressOf(text, port);
    if (!bind_to.has_value()) continue;
    const StatusOr<int> descriptor = BoundTcpSocket(*bind_to, what);
    if (descriptor.ok()) return Open(loop, *descriptor, what, backlog, std::move(on_accept));
    failure = descriptor.status();
    if (failure.code() == StatusCode::kAlreadyExists) break;
  }
  return failure;
}

StatusOr<Listener> Listener::Unix(EventLoop* loop, const std::string& path,
                                  std::optional<uint32_t> permissions, int backlog,
                                  OnAccept on_accept) {
  const std::string what = "listening on unix socket " + path;
  TORC_RETURN_IF_ERROR(ClearPath(path));
  const int descriptor = NewSocket(AF_UNIX);
  if (descriptor < 0) return UvError(StatusCode::kResourceExhausted, what, descriptor);
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  std::memcpy(address.sun_path, path.data(), path.size());
  bool bound = bind(descriptor, reinterpret_cast<sockaddr*>(&address), sizeof(address)) == 0;
  // Before listen: nobody gets in through permissions that were never meant.
  if (bound && permissions) bound = chmod(path.c_str(), static_cast<mode_t>(*permissions)) == 0;
  if (!bound) {
    const int error = errno;
    close(descriptor);
    return UvError(StatusCode::kIoError, what, -error);
  }
  auto listener = Open(loop, descriptor, what, backlog, std::move(on_accept));
  if (listener.ok()) listener->state_->path = path;
  return listener;
}

uint16_t Listener::port() const {
  sockaddr_storage address{};
  socklen_t size_bytes = sizeof(address);
  if (state_ == nullptr || !state_->path.empty()) return 0;
  getsockname(state_->descriptor, reinterpret_cast<sockaddr*>(&address), &size_bytes);
  // The port lies in the same place in both families.
  return ntohs(reinterpret_cast<const sockaddr_in*>(&address)->sin_port);
}

}  // namespace torc
