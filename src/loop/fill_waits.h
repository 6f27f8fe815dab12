#pragma once
// FillWaits: this shard's clients whose read waits for another client's SET (command/pool/README.md).
//
// Those that wait for one lease stand in a queue. Its first sends its read again now and then, at
// intervals that grow with the wait. Once that has another outcome, all send theirs again.

#include <absl/container/flat_hash_map.h>

#include <cstdint>
#include <string_view>
#include <vector>

#include "loop/connection.h"
#include "loop/deadline_timer.h"

namespace torc {

class FillWaits {
 public:
  // All must outlive it.
  FillWaits(EventLoop* loop, Clock* clock, ConnectionOwner* owner)
      : clock_(clock), owner_(owner), timer_(loop, clock) {}

  // --- These need a connection whose session has `fills`.

  // Its commands have run, and have taken so many bytes of its input. Takes back the last reply if that read
  // can wait.
  static void TakeBackReply(Connection& connection, size_t wire_bytes);
  // Before it is parsed. False while its read waits; else that read has been put before its input.
  static bool Resume(Connection& connection);
  // It has been served. Returns true if it must be served again at once.
  bool Follow(Connection& connection);
  void Forget(Connection& connection) { Leave(connection); }
  // It is about to be closed, so it fills no key. Returns true if it must be served once more, to run POOL
  // RELEASE for leases that others may be waiting for.
  static bool ReleaseLeases(Connection& connection, const Services& services);

  // Returns what goes to the client of a reply from elsewhere that begins with kNotedReplyHead: nothing if
  // the read waits.
  static std::string_view TakeNote(Connection& connection, std::string_view reply);
  // Once a turn: makes ready those whose time has come.
  void Look() {
    if (due_ns_ != BlockingTable::kNoDeadline) [[unlikely]]
      WakeDue();
  }

 private:
  struct Queue {
    std::vector<Connection*> waiting;
    int64_t began_ns = 0;
    int64_t looks_at_ns = 0;       // unless somebody is looking
    Connection* looker = nullptr;  // one of `waiting`, whose read is under way
  };

  void WakeDue();
  void Wake(Connection* connection);
  void Leave(Connection& connection);
  void Watch(int64_t due_ns);

  Clock* clock_;
  ConnectionOwner* owner_;
  DeadlineTimer timer_;
  absl::flat_hash_map<uint64_t, Queue> queues_;  // by lease
  int64_t due_ns_ = BlockingTable::kNoDeadline;
};

}  // namespace torc
