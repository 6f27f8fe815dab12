#pragma once

// MemoryAccount: how a node's maxmemory is spent.
//
//   | keys and copies | overhead | log tails, writes in flight |
//   0                          97 %                          100 %
//
// Overhead is what lasts and is no key: tables, replicas, clients. It is the least that was seen of
// such memory in the last seconds, so a burst costs no key. Keys are evicted to keep both below the
// mark, or lower while what clients have in flight needs more than the rest: the reserve. Log tails
// get what is left beside it, and are cut before a key goes for them. Near maxmemory writers wait,
// unless waiting has not helped for a second.
//
// Pure: the figures and the time come in.

#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>

#include "cluster/ids.h"

namespace torc::cluster {

class MemoryAccount {
 public:
  static constexpr int64_t kKeysPercent = 97;

  // Whether a node is so near its limit that it frees what it holds beside its keys.
  static bool IsNearlyFull(int64_t used_bytes, int64_t limit_bytes) {
    return used_bytes > limit_bytes - limit_bytes / 16;
  }

  struct Figures {
    int64_t limit_bytes = 0;  // maxmemory, not 0
    int64_t used_bytes = 0;
    int64_t data_bytes = 0;     // keys and copies
    int64_t stale_bytes = 0;    // of these, copies that are dropped, or have not caught up
    int64_t transit_bytes = 0;  // entries that are kept for others, or are yet to be applied
    int64_t backlog_bytes = 0;  // of these, the latter
    bool moves = false;         // whole partitions come or go
    bool is_current = true;     // the shards have applied what they were given until the last look
  };
  struct Verdict {
    // By how much keys may grow; negative: they must shrink. Nothing: the node is far from full.
    std::optional<int64_t> room_bytes{};
    bool holds_writers = false;
    // Too little can be evicted. The shards go by maxmemory itself, and may refuse writes.
    bool is_stuck = false;
  };
  Verdict Look(const Figures& figures, MonoUs now);

  // What writes in flight have taken of late; half as much again is kept free.
  int64_t reserve_bytes() const { return reserve_bytes_; }

  // What log tails may take beside `other_bytes`, of `bytes_max` if memory is not short.
  static int64_t LogBytes(int64_t limit_bytes, int64_t other_bytes, int64_t bytes_max) {
    const int64_t least = limit_bytes / 100;
    return std::min(bytes_max, std::max(least, limit_bytes - least - other_bytes));
  }
  // A step of the account: what may be written between two looks.
  static int64_t StepBytes(int64_t limit_bytes) {
    return std::clamp<int64_t>(limit_bytes / 200, 256 << 10, 8 << 20);
  }

 private:
  int64_t Overhead(int64_t rest_bytes, bool moves, MonoUs now);
  void Settle(int64_t growth_bytes);
  int64_t Reserve(int64_t burst_bytes, MonoUs now);

  std::array<int64_t, 2> least_rest_{INT64_MAX, INT64_MAX};  // in this period, and in the last
  MonoUs period_began_{INT64_MIN / 2};
  int64_t last_overhead_bytes_ = 0;
  std::array<int64_t, 2> most_burst_{};  // likewise
  MonoUs bursts_began_{INT64_MIN / 2};
  int64_t reserve_bytes_ = 0;
  // Writers wait above it. It is maxmemory, or follows the use down to one that was lowered.
  int64_t ceiling_bytes_ = INT64_MAX;
  int64_t last_data_bytes_ = 0;
  MonoUs helped_at_;  // when that last fell, or no writer had to wait
  bool is_stuck_ = false;
};

}  // namespace torc::cluster
