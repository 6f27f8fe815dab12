#pragma once

// MemoryAccount: how a node's maxmemory is spent.
//
//   | keys and copies | overhead | log tails, writes in flight |
//   0                          97 %                          100 %
//
// Overhead is long-lived memory other than keys: tables, replicas, clients. It is measured as the
// minimum of the last seconds, so a burst evicts no key; one that recent writes cannot explain is
// ignored altogether, as are buffers (base/memory.h). Keys are evicted to keep keys plus overhead
// below the 97 % mark, or lower if the reserve for writes in flight needs more than the rest. Log
// tails get what the reserve leaves, and are truncated before a key is evicted for them. Near
// maxmemory writers wait. After a quarter of a second keys also make room for logs that cannot be
// truncated. Writers are refused once waiting has not helped for a second, or for up to ten while
// partitions lack a leader or are being copied.
//
// Pure: the caller passes in the stats and the time.

#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>

#include "cluster/ids.h"

namespace torc::cluster {

class MemoryAccount {
 public:
  static constexpr int64_t kKeysPercent = 97;

  // Whether a node is so near its limit that it should free what it holds other than keys.
  static bool IsNearlyFull(int64_t used_bytes, int64_t limit_bytes) {
    return used_bytes > limit_bytes - limit_bytes / 16;
  }

  struct Figures {
    int64_t limit_bytes = 0;  // maxmemory, not 0
    int64_t used_bytes = 0;
    int64_t data_bytes = 0;      // keys and copies
    int64_t stale_bytes = 0;     // part of data_bytes: copies that are dropped or lagging
    int64_t transit_bytes = 0;   // entries kept for other nodes, or not yet applied
    int64_t backlog_bytes = 0;   // part of transit_bytes: entries not yet applied
    int64_t written_bytes = 0;   // to the logs, in the last one or two seconds
    bool moves = false;          // partitions are being sent or received
    bool is_current = true;      // the shards have applied all they were sent up to the last Look
    bool lacks_leaders = false;  // some partitions here have nobody who could evict from them
  };
  struct Verdict {
    // By how much keys may grow; negative: they must shrink. Nothing: the node is far from full.
    std::optional<int64_t> room_bytes{};
    bool holds_writers = false;
    // Too little can be evicted. The shards fall back to plain maxmemory, and may refuse writes.
    bool is_stuck = false;
  };
  Verdict Look(const Figures& figures, MonoUs now);
  // How much of `wanted_bytes`, a part of the last verdict's lack of room, the leaders may be asked to evict
  // now. A node whose copies lag sees no eviction, and would ask for the same again and again. So what it
  // has asked for counts as freed for a while.
  int64_t Demand(int64_t wanted_bytes, MonoUs now);

  // The memory recently used by writes in flight; 1.5 times this is kept free.
  int64_t reserve_bytes() const { return reserve_bytes_; }

  // The memory allowed for log tails in addition to `other_bytes`; `bytes_max` if memory is not
  // short.
  static int64_t LogBytes(int64_t limit_bytes, int64_t other_bytes, int64_t bytes_max) {
    const int64_t least = LogBytesMin(limit_bytes);
    return std::min(bytes_max, std::max(least, limit_bytes - least - other_bytes));
  }
  static int64_t LogBytesMin(int64_t limit_bytes) { return limit_bytes / 100; }
  // One step: the bytes that may be written between two calls of Look.
  static int64_t StepBytes(int64_t limit_bytes) {
    return std::clamp<int64_t>(limit_bytes / 200, 256 << 10, 8 << 20);
  }

 private:
  int64_t Overhead(int64_t rest_bytes, bool moves, MonoUs now);
  void Settle(int64_t growth_bytes);
  int64_t Reserve(int64_t burst_bytes, MonoUs now);

  std::array<int64_t, 2> least_rest_{INT64_MAX, INT64_MAX};  // in this period and the previous
  std::array<bool, 2> had_moves_{};                          // likewise
  MonoUs period_began_{INT64_MIN / 2};
  int64_t last_overhead_bytes_ = 0;
  std::array<int64_t, 2> most_burst_{};  // in this period and the previous
  MonoUs bursts_began_{INT64_MIN / 2};
  int64_t reserve_bytes_ = 0;
  // Writers wait above this. It is maxmemory; after maxmemory is lowered, it follows usage down to
  // it.
  int64_t ceiling_bytes_ = INT64_MAX;
  int64_t last_data_bytes_ = 0;
  int64_t lacked_bytes_ = 0;  // by the last verdict
  int64_t unseen_bytes_ = 0;  // demanded, and the data has not shrunk by them
  MonoUs demanded_at_;
  MonoUs looked_at_;
  int64_t waited_us_ = 0;         // since the data last shrank, or no writer had to wait
  bool has_waited_long_ = false;  // until writers go on again
  bool is_stuck_ = false;
};

}  // namespace torc::cluster
