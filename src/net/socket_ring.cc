#include "net/socket_ring.h"

#include <utility>

#include "base/check.h"

#ifdef TORC_IO_URING
#include <liburing.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#endif

namespace torc {

#ifdef TORC_IO_URING

struct SocketRing::Ring {
  io_uring uring{};
  ~Ring() { io_uring_queue_exit(&uring); }
};

namespace {

// Kernels before 5.6 have io_uring but not its send, and say so only when it is tried.
bool Sends(SocketRing& ring) {
  int ends[2];
  if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0) return false;
  ring.AddSend(ends[0], "x");
  const bool sends = ring.Submit()[0] == 1;
  close(ends[0]);
  close(ends[1]);
  return sends;
}

}  // namespace

std::unique_ptr<SocketRing> SocketRing::Create() {
  // Older kernels know fewer flags: try without them.
  for (const unsigned flags : {IORING_SETUP_SINGLE_ISSUER | IORING_SETUP_COOP_TASKRUN, 0U}) {
    io_uring uring{};
    if (io_uring_queue_init(kOperationsMax, &uring, flags) != 0) continue;
    auto ring = std::make_unique<Ring>();
    ring->uring = uring;
    std::unique_ptr<SocketRing> made(new SocketRing(std::move(ring)));
    return Sends(*made) ? std::move(made) : nullptr;
  }
  return nullptr;
}

void SocketRing::AddSend(int descriptor, std::string_view bytes) {
  io_uring_sqe* sqe = io_uring_get_sqe(&ring_->uring);
  TORC_CHECK(sqe != nullptr, "no more sends are added than the ring has room for");
  io_uring_prep_send(sqe, descriptor, bytes.data(), bytes.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
  sqe->user_data = size_++;
}

void SocketRing::AddReceive(int descriptor, std::span<char> room) {
  io_uring_sqe* sqe = io_uring_get_sqe(&ring_->uring);
  TORC_CHECK(sqe != nullptr, "no more receives are added than the ring has room for");
  io_uring_prep_recv(sqe, descriptor, room.data(), room.size(), MSG_DONTWAIT);
  sqe->user_data = size_++;
}

const std::vector<int>& SocketRing::Submit() {
  results_.assign(size_, -EAGAIN);
  size_t submitted = 0;
  while (submitted < size_) {
    const auto left = static_cast<unsigned>(size_ - submitted);
    const int result = io_uring_submit_and_wait(&ring_->uring, left);
    TORC_CHECK(result >= 0 || result == -EINTR || result == -EAGAIN || result == -EBUSY,
               "the kernel takes what was prepared");
    if (result > 0) submitted += static_cast<size_t>(result);
  }
  for (size_t seen = 0; seen < size_; ++seen) {
    io_uring_cqe* cqe = nullptr;
    while (io_uring_wait_cqe(&ring_->uring, &cqe) == -EINTR) {
    }
    results_[cqe->user_data] = cqe->res;
    io_uring_cqe_seen(&ring_->uring, cqe);
  }
  size_ = 0;
  return results_;
}

#else

struct SocketRing::Ring {};

std::unique_ptr<SocketRing> SocketRing::Create() {
  return nullptr;
}
void SocketRing::AddSend(int descriptor, std::string_view bytes) {
  (void)descriptor;
  (void)bytes;
  TORC_CHECK(false, "there is no ring without io_uring");
}
void SocketRing::AddReceive(int descriptor, std::span<char> room) {
  AddSend(descriptor, {room.data(), room.size()});
}
const std::vector<int>& SocketRing::Submit() {
  return results_;
}

#endif

SocketRing::SocketRing(std::unique_ptr<Ring> ring) : ring_(std::move(ring)) {}
SocketRing::~SocketRing() = default;

}  // namespace torc
