#pragma once

// A keyspace's statistics, for INFO, MEMORY STATS and CONFIG RESETSTAT.

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>

#include "store/type_ops.h"

namespace torc {

struct KeyspaceStats {
  uint64_t hits = 0;
  uint64_t cold_hits = 0;  // of those: the key came from the disk tier for it
  uint64_t misses = 0;
  uint64_t expired_keys = 0;
  uint64_t expired_by_sweep = 0;
  uint64_t expired_parts = 0;  // fields of hashes
  uint64_t evicted_keys = 0;
  uint64_t lazyfreed_keys = 0;  // freed in the background
  uint64_t packed_reads = 0;
  uint64_t unpacked_keys = 0;  // made plain again
  // For activedefrag: allocations moved (hits) or left in place (misses), and keys of which some
  // allocation was moved (key hits) or none (key misses).
  uint64_t defrag_hits = 0;
  uint64_t defrag_misses = 0;
  uint64_t defrag_key_hits = 0;
  uint64_t defrag_key_misses = 0;
  int64_t defrag_percent = 0;     // share of the time currently given to defrag
  int64_t defrag_ns = 0;          // total time for which defrag has been active
  int64_t defrag_current_ns = 0;  // time of the current active period; 0: not active
  // Changes since start-up; INFO's rdb_changes_since_last_save counts from the last save.
  uint64_t changes = 0;
};

// Memory used by the keys of one type: their entries, including inline values, and what boxed
// values allocate outside the entries.
struct TypeFigures {
  size_t key_count = 0;
  size_t entry_bytes = 0;
  size_t value_bytes = 0;
};
using FiguresByType = std::array<TypeFigures, kValueTypeCount>;

// Of the entries whose values are packed.
struct PackedFigures {
  // `times`: 1, or its negative.
  void Add(const PackedFigures& other, size_t times = 1) {
    key_count += times * other.key_count;
    plain_bytes += times * other.plain_bytes;
    stored_bytes += times * other.stored_bytes;
  }
  size_t saved_bytes() const { return plain_bytes - std::min(plain_bytes, stored_bytes); }

  size_t key_count = 0;
  size_t plain_bytes = 0;   // by PlainBytesOf
  size_t stored_bytes = 0;  // as allocated
};

// What a value has beyond 64 KB; negative for a negative size. Such bytes do not count where shards
// are compared to see who evicts. Otherwise one large key would cost its shard all other keys, and
// then go itself, however busy it is and however many idle keys the other shards have.
constexpr int64_t OutsizedPart(int64_t value_bytes) {
  constexpr int64_t kWeighedBytesMax = 64 << 10;
  return value_bytes - std::clamp(value_bytes, -kWeighedBytesMax, kWeighedBytesMax);
}

// Adds type by type: for sums over databases and shards.
void AddFigures(const FiguresByType& from, FiguresByType* to);

}  // namespace torc
