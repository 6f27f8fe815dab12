#pragma once

// Up to where a collection stays one compact block (redis.conf's *-max-listpack-* settings), and
// which strings are packed. These limits belong to the data types, which declare them with CONFIG;
// they stand here because every way a value comes into being must agree on them: a command, a file,
// RESTORE, a replica's stream.

#include <cstddef>
#include <cstdint>
#include <optional>

namespace torc {

// value-compression: by a sweep with dictionaries (kAuto), or long strings as they are set.
enum class PackingKind : uint8_t { kNone, kAuto, kLz4, kZstd };

struct ValueLimits {
  bool packs_at_once() const { return packing > PackingKind::kAuto; }
  bool PacksAtOnce(size_t text_bytes) const {
    return packs_at_once() && text_bytes >= static_cast<size_t>(packing_bytes_min) &&
           text_bytes <= static_cast<size_t>(packing_bytes_max);
  }

  int64_t hash_listpack_entries = 512;
  int64_t hash_listpack_value_bytes = 64;
  int64_t set_intset_entries = 512;
  int64_t set_listpack_entries = 128;
  int64_t set_listpack_value_bytes = 64;
  int64_t zset_listpack_entries = 128;
  int64_t zset_listpack_value_bytes = 64;
  int64_t list_listpack_size = -2;  // positive: entries; -1 to -5: 4, 8, 16, 32, 64 KiB
  int64_t hll_sparse_bytes = 3000;
  int64_t stream_node_bytes = 4096;   // of a stream's block, as a listpack; 0: no limit
  int64_t stream_node_entries = 100;  // 0: no limit
  // What a stream remembers of its producers, unless XCFGSET says otherwise.
  int64_t stream_producer_ids_s = 100;
  int64_t stream_producer_ids_max = 100;
  PackingKind packing = PackingKind::kNone;
  bool packing_is_forced = false;       // for tests: the sweep packs every value at once
  int64_t packing_bytes_min = 1024;     // shorter strings are not packed as they are set
  int64_t packing_bytes_max = 4 << 20;  // longer ones never are: each read unpacks all of it
  // Not a limit, but agreed on likewise: large sets and hashes scatter their members by it.
  uint64_t hash_seed = 0;
  // Only for a value that comes back from the disk tier: the form that it had.
  struct StoredForm {
    uint8_t encoding = 0;
    bool boxed = false;
  };
  std::optional<StoredForm> stored_form = std::nullopt;
};

inline bool WithinLimit(uint64_t count, int64_t limit) {
  return count <= static_cast<uint64_t>(limit);
}

}  // namespace torc
