#pragma once

// For the .cc files of this room only. JointReader: streams that are readable in the same turn, and
// whose last reads were small, are read with one system call. libuv still finds out who is readable,
// and is told "not now" for them; so nothing is in flight between turns, and pausing, closing and
// the bounds on input stay as they are. (Refused: multishot receives, which go on filling buffers
// for a client that is to wait, and measure the same.)
//
// Of hundreds each turn reads a few dozen, and libuv is asked again when all have had theirs: the
// kernel's state of a socket is then still in the cache when its reply is sent.

#include <cstddef>
#include <memory>
#include <span>
#include <thread>
#include <vector>

#include "net/read_arena.h"
#include "net/socket_ring.h"

namespace torc {

struct StreamState;

class JointReader {
 public:
  // A stream that has brought more is read by itself: the call is little of what that costs.
  static constexpr size_t kReadBytesMax = 4096;
  // A third more if that is all.
  static constexpr size_t kStreamsInTurn = 48;

  // Must outlive it.
  explicit JointReader(ReadArena* arena) : arena_(arena) {}
  // For turns that the calling thread makes, if io_uring can be had.
  void Open();
  // Whether streams are left from the last one.
  bool BeginTurn();
  bool gathers() const { return gathers_; }

  // It is readable, and wants its bytes in the arena.
  void Add(StreamState* stream) { streams_.push_back(stream); }
  // It was added, and is closed.
  void Forget(StreamState* stream);
  // Reads a turn's share of those that were added, and tells their owners.
  void ReadSome();
  // libuv asks the kernel again and again while more are readable than one answer holds.
  void ReadAllIfMany();

 private:
  // Both: of the first so many.
  void Read(size_t count);
  void Release(size_t count);
  void Deliver(StreamState* stream, std::span<char> room, int result);

  ReadArena* arena_;
  std::unique_ptr<SocketRing> ring_;  // null: there is none
  std::thread::id thread_;            // that the ring belongs to
  bool gathers_ = false;
  // streams_ are of an earlier turn: their owners may want otherwise by now.
  bool has_waited_ = false;
  std::vector<StreamState*> streams_;   // null: closed meanwhile
  std::vector<std::span<char>> rooms_;  // of each; empty: it is not read
};

}  // namespace torc
