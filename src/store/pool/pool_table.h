#pragma once
// PoolTable: the rules of all pools at one time. It never changes: a new rule makes a new table, which
// each keyspace follows from its next turn on.

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "store/pool/pool_rule.h"
#include "store/rule_table.h"

namespace torc {

// What one pool has in memory.
struct PoolUsage {
  int64_t keys = 0;
  int64_t expiries = 0;        // keys with a deadline
  int64_t bytes = 0;           // as KeyspaceUsage counts them
  int64_t outsized_bytes = 0;  // part of bytes: the OutsizedPart of each value
  int64_t saved_bytes = 0;     // by packing

  void Add(const PoolUsage& other, int64_t times = 1) {
    keys += times * other.keys;
    expiries += times * other.expiries;
    bytes += times * other.bytes;
    outsized_bytes += times * other.outsized_bytes;
    saved_bytes += times * other.saved_bytes;
  }
  int64_t weighed_bytes() const { return bytes - outsized_bytes; }
  int64_t KeysIn(KeyScope scope) const { return scope == KeyScope::kAll ? keys : expiries; }
  // As if all keys were of one size.
  double BytesIn(KeyScope scope) const {
    if (keys == 0) return 0;
    return static_cast<double>(bytes) * static_cast<double>(KeysIn(scope)) /
           static_cast<double>(keys);
  }
  bool operator==(const PoolUsage&) const = default;
};

// `rules`: by PoolId.
std::vector<RuleTable::Row> RowsOfPools(std::span<const PoolRule> rules);

// Which key is in which pool, and what each pool takes in all keyspaces of the process, copies
// included. Tables that differ only in limits, policies and times share one, so no key is counted anew.
struct PoolLayout {
  struct alignas(64) Total {
    std::atomic<int64_t> bytes = 0;
    std::atomic<int64_t> expiries = 0;
    std::atomic<int64_t> outsized_bytes = 0;
  };

  explicit PoolLayout(std::span<const PoolRule> rules);

  const RuleTable index;
  std::vector<Total> totals;                  // by pool; each keyspace lags by some kilobytes
  std::atomic<int64_t> uncounted_tables = 0;  // while there are any, the totals are too low
};

class PoolTable {
 public:
  // Returns null if there are no rules, and an error if they contradict each other or are too many.
  // `before`: the table that it replaces, or null.
  static StatusOr<std::shared_ptr<const PoolTable>> Make(std::vector<PoolRule> rules,
                                                         const PoolTable* before);
  // Whether floors and ceilings make sense under this maxmemory, and the databases exist.
  Status CheckFit(size_t limit_bytes, int64_t database_count) const;

  // By PoolId: the default pool, then the others by name.
  const std::vector<PoolRule>& rules() const { return rules_; }
  const std::shared_ptr<PoolLayout>& layout() const { return layout_; }
  PoolId PoolOf(DbIndex db, std::string_view key) const {
    return layout_->index.Find(db, key).pool;
  }
  std::optional<PoolId> Named(std::string_view name) const;
  EvictionPolicy PolicyOf(PoolId pool, EvictionPolicy of_server) const {
    return rules_[pool].policy.value_or(of_server);
  }
  // Floors that add up to more than this maxmemory, which is another than they were set under, shrink alike.
  int64_t FloorBytes(PoolId pool, size_t limit_bytes) const;
  // Whether some rule names a policy that evicts.
  bool evicts() const { return evicts_; }

 private:
  std::vector<PoolRule> rules_;
  std::shared_ptr<PoolLayout> layout_;
  MemoryShare floors_;  // their sum
  bool evicts_ = false;
};

}  // namespace torc
