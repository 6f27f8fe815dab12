#pragma once
// PoolRule: which keys a pool has, and how they are treated (conf/manual/POOLS.md).

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "store/eviction_policy.h"
#include "torc/status.h"

namespace torc {

// A pool's place in its PoolTable.
using PoolId = uint16_t;

// The pool of all keys that no rule names.
inline constexpr PoolId kDefaultPool = 0;
inline constexpr std::string_view kDefaultPoolName = "default";

inline constexpr size_t kPoolsMax = 256;
inline constexpr size_t kPoolPrefixesMax = 1024;  // of all pools together
inline constexpr size_t kPoolPrefixBytesMax = 128;

// A number of bytes, or a share of maxmemory.
struct MemoryShare {
  int64_t bytes = 0;
  int64_t percent = 0;

  bool is_set() const { return bytes != 0 || percent != 0; }
  int64_t BytesOf(size_t limit_bytes) const {
    return bytes + static_cast<int64_t>(limit_bytes / 100) * percent;
  }
  bool operator==(const MemoryShare&) const = default;
};

// Of the times, 0 means that the rule has none.
struct PoolRule {
  std::string name{};
  DbIndex db{};
  std::vector<std::string> prefixes{};  // an empty one: the whole database. None: the default pool
  std::optional<EvictionPolicy> policy{};  // nothing: maxmemory-policy
  MemoryShare min{};
  MemoryShare max{};
  int64_t ttl_s = 0;
  int64_t ttl_s_max = 0;
  int64_t fill_wait_ms = 0;
  int64_t grace_s = 0;
  int64_t stale_ttl_ms = 0;
  int64_t expire_early_ms = 0;
  bool compresses = true;  // under value-compression auto

  bool leases_fills() const { return fill_wait_ms != 0 || heeds_deletions() || changes_fills(); }
  // Whether the deletion of a key that is missing has an effect.
  bool heeds_deletions() const { return grace_s != 0 || stale_ttl_ms != 0; }
  // Whether a value that is set after a miss may get another deadline than its client gave it.
  bool changes_fills() const { return stale_ttl_ms != 0 || expire_early_ms != 0; }
  // How long a reader has to fill a key that it has missed.
  int64_t lease_ms() const {
    constexpr int64_t kWithoutWaitMs = 1000;
    return fill_wait_ms != 0 ? fill_wait_ms : kWithoutWaitMs;
  }
  bool operator==(const PoolRule&) const = default;
};

// `words`: the name, then options with their values, as in a `pool` line.
StatusOr<PoolRule> ParsePoolRule(std::span<const std::string_view> words);
// Returns words that ParsePoolRule reads back as the same rule.
std::vector<std::string> WordsOf(const PoolRule& rule);

}  // namespace torc
