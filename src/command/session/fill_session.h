#pragma once
// FillSession: a client's side of fills (README.md). Only clients that have missed a key in a pool with
// `fill-wait` have one.

#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>
#include <vector>

#include "base/ids.h"

namespace torc {

// What one read has found out about fills. Leases have numbers, which are never 0.
struct FillNote {
  uint64_t awaited = 0;           // a lease of somebody on a key that it has missed
  int64_t wait_ms = 0;            // how much longer it is waited for; without one, the taken ones
  std::vector<uint64_t> taken{};  // those that others wait for
};

struct FillSession {
  struct Lease {
    uint64_t number = 0;
    DbIndex db;
    std::string key;       // empty if the note did not name it
    int64_t until_ms = 0;  // Unix time
  };
  std::deque<Lease> leases;               // the latest that it has taken
  uint64_t leased_at_bytes = UINT64_MAX;  // Session::bytes_in when it took the last

  // The last read that would wait for a fill.
  uint64_t awaited = 0;
  int64_t wait_ms = 0;
  std::vector<std::string> args;
  enum class State : uint8_t {
    kIdle,
    kReplied,  // it has run on the client's own shard, and its reply may yet be taken back
    kWaits,    // it has no reply, and no later command runs
    kDue,      // likewise, and it is to be sent again
  };
  State state = State::kIdle;
  // Of kReplied.
  size_t reply_from = 0;
  size_t reply_end = 0;
  uint64_t commands_before = 0;

  // These last from the first wait of a read until its reply.
  uint64_t queue = 0;    // the lease in whose queue it stands
  int64_t until_ns = 0;  // on the monotonic clock
  bool is_overdue = false;

  bool withholds_reply() const { return state >= State::kWaits; }
};

}  // namespace torc
