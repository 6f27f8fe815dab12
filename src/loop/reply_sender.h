#pragma once

// ReplySender: how a turn's replies leave. With io_uring all clients' go with one system call per
// turn, by write(2) where the kernel forbids that.
//
// Replies are written to buffers that sessions borrow while they execute, so idle ones hold none.

#include <cstddef>
#include <memory>
#include <span>
#include <vector>

#include "base/buffer.h"
#include "command/session/reply_queue.h"
#include "loop/command_batch.h"
#include "net/socket_ring.h"

namespace torc {

class ReplySender {
 public:
  // From now on by io_uring, if it can be had. A ring belongs to the thread that makes it.
  void OpenRing() { ring_ = SocketRing::Create(); }
  bool uses_ring() const { return ring_ != nullptr; }

  // Sends what the gate lets through to the connections of `works`.
  void Send(std::span<const CommandBatch::Work> works, const ReplyGate& gate);
  // The same with a system call for each: for any thread.
  static void SendEach(std::span<const CommandBatch::Work> works, const ReplyGate& gate);

  // A session without a buffer gets one for its replies.
  void LendBuffer(Session& session);
  // It is taken back once it is empty, and nothing more will come into it.
  // A subscriber that was sent much keeps it: to grow a new one for each of a hundred in every turn
  // takes three times as long as the messages themselves, in page faults.
  void TakeBuffer(Session& session);
  // Now and then, while it does not execute: what a subscriber has kept.
  static void ReleaseKept(Session& session);

 private:
  std::unique_ptr<SocketRing> ring_;    // null: there is none
  std::vector<size_t> sendable_bytes_;  // of each work, while replies are sent
  std::vector<Buffer> spares_;
};

}  // namespace torc
