#pragma once
// PoolLimits: which pools have to give memory, as one shard sees it. Floors and ceilings hold for the
// whole process, so they are compared with the totals of all its keyspaces.
//
// Pools with the same policy compete key by key, so a rule without limits changes no eviction. Scores of
// different policies cannot be compared: each policy gives in proportion to the bytes that its pools have
// above their floors.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "store/keyspace.h"
#include "store/memory_budget.h"
#include "store/victim_picker.h"

namespace torc {

class PoolLimits {
 public:
  // `policy`: maxmemory-policy. All must outlive the object.
  PoolLimits(const EvictionPolicy* policy, Keyspace* keyspace, const MemoryBudget* budget)
      : policy_(policy), keyspace_(keyspace), budget_(budget) {}

  // Takes up new rules, or a new maxmemory.
  void Follow() {
    if (version_ != keyspace_->pools().version() || limit_bytes_ != budget_->limit_bytes())
      SetCeilings();
  }
  // Call it now and then too: what other pools leave for one that cannot be evicted changes.
  void SetCeilings();
  bool has_ceilings() const { return has_ceilings_; }
  // The pools that have one.
  std::span<const PoolId> bounded() const { return bounded_; }

  // The weight of a table of this keyspace or its twin: the bytes that may be evicted, but for the
  // OutsizedPart of each value.
  size_t WeightOf(const PartitionTable& table) const;
  // The weight of the whole keyspace.
  size_t Weight() const;

  // --- These need rules.

  EvictionPolicy PolicyOf(PoolId pool) const {
    return keyspace_->pools().table().PolicyOf(pool, *policy_);
  }
  int64_t FloorBytes(PoolId pool) const {
    return keyspace_->pools().table().FloorBytes(pool, budget_->limit_bytes());
  }
  bool IsAboveCeiling(PoolId pool) const;
  // Whether writes to the pool are refused: it is above its ceiling, and none of its keys may go.
  bool IsFull(PoolId pool) const;
  // Whether the key may be evicted for any pool's sake.
  bool MayGive(PoolId pool, const Entry& entry) const;
  // Whether that holds for every key.
  bool MayAllGive() const;

  // For the disk tier any key may leave memory, and pools rank them as their policies would.
  enum class Purpose : bool { kEviction, kSpill };
  VictimScope ScopeOfPool(PoolId pool, Purpose purpose) const;
  // Draws the pools that give next. Nothing if none can, but those of the `tried` policies (bits).
  std::optional<VictimScope> DrawGivers(Purpose purpose, uint32_t tried) const;

 private:
  // Whether there are no rules, and only keys with a TTL may be evicted.
  bool GoesByTtls() const {
    return !keyspace_->pools().active() && ScopeOf(*policy_) == KeyScope::kVolatile;
  }
  EvictionPolicy PolicyFor(PoolId pool, Purpose purpose) const {
    return purpose == Purpose::kSpill ? OverAllKeys(PolicyOf(pool)) : PolicyOf(pool);
  }
  double GivableBytesOf(PoolId pool, const PoolUsage& usage, Purpose purpose) const;
  double WeightOf(PoolId pool, const PoolUsage& usage) const;
  // What is left of maxmemory for keys that are never evicted, once all floors are kept free.
  std::optional<int64_t> UnpromisedBytes() const;

  const EvictionPolicy* policy_;
  Keyspace* keyspace_;
  const MemoryBudget* budget_;
  bool has_ceilings_ = false;
  std::vector<PoolId> bounded_;
  uint64_t version_ = 0;  // that the ceilings were set for
  size_t limit_bytes_ = 0;
};

}  // namespace torc
