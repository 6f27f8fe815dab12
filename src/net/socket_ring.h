#pragma once

// Many sends, or receives, with one system call, by io_uring. Each is non-blocking (MSG_DONTWAIT) and
// complete when Submit returns: nothing stays in flight. What a socket did not take is the caller's
// to send later.
//
// Where the kernel or a container forbids io_uring there is no ring, and each has a call of its own.
// What it saves, and why no more: utils/bench/IO_URING.md.

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string_view>
#include <vector>

namespace torc {

class SocketRing {
 public:
  static constexpr unsigned kOperationsMax = 256;

  // Null where io_uring cannot be had.
  static std::unique_ptr<SocketRing> Create();
  ~SocketRing();
  SocketRing(const SocketRing&) = delete;
  SocketRing& operator=(const SocketRing&) = delete;

  // At most kOperationsMax between two Submits. The memory must stay until then.
  void AddSend(int descriptor, std::string_view bytes);
  void AddReceive(int descriptor, std::span<char> room);
  size_t size() const { return size_; }
  // Does all. Returns for each, in the order added, its bytes or a negative errno. The view dies at
  // the next Submit.
  const std::vector<int>& Submit();

 private:
  struct Ring;
  explicit SocketRing(std::unique_ptr<Ring> ring);

  std::unique_ptr<Ring> ring_;
  size_t size_ = 0;
  std::vector<int> results_;
};

}  // namespace torc
