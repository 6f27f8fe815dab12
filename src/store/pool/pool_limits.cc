#include "store/pool/pool_limits.h"

#include <algorithm>
#include <array>

namespace torc {
namespace {

size_t VolatileBytes(size_t key_count, size_t expiry_count, size_t bytes) {
  const PoolUsage usage{static_cast<int64_t>(key_count), static_cast<int64_t>(expiry_count),
                        static_cast<int64_t>(bytes)};
  // Without keys the bytes are of flushed ones, which can all be freed.
  return key_count == 0 ? bytes : static_cast<size_t>(usage.BytesIn(KeyScope::kVolatile));
}

}  // namespace

std::optional<int64_t> PoolLimits::UnpromisedBytes() const {
  const KeyspacePools& pools = keyspace_->pools();
  if (!budget_->limited() || keyspace_->tier() != nullptr ||
      pools.table().layout()->uncounted_tables > 0)
    return std::nullopt;
  int64_t promised_bytes = 0;
  int64_t lent_bytes = 0;
  for (PoolId pool = 0; pool < static_cast<PoolId>(pools.all().size()); ++pool) {
    const int64_t above = pools.TotalOf(pool).bytes - FloorBytes(pool);
    if (above < 0) promised_bytes -= above;
    if (above > 0 && PolicyOf(pool) != EvictionPolicy::kNoEviction) lent_bytes += above;
  }
  if (promised_bytes == 0) return std::nullopt;
  return static_cast<int64_t>(budget_->limit_bytes()) -
         static_cast<int64_t>(budget_->used_bytes()) + lent_bytes - promised_bytes;
}

// The unused part of a floor is lent only to pools that can give it back.
void PoolLimits::SetCeilings() {
  KeyspacePools& pools = keyspace_->pools();
  version_ = pools.version();
  limit_bytes_ = budget_->limit_bytes();
  bounded_.clear();
  const std::optional<int64_t> unpromised = pools.active() ? UnpromisedBytes() : std::nullopt;
  for (PoolId id = 0; id < static_cast<PoolId>(pools.all().size()); ++id) {
    KeyspacePools::Pool& pool = pools.all()[id];
    const int64_t max_bytes = pool.rule->max.BytesOf(limit_bytes_);
    pool.ceiling_bytes = max_bytes == 0 ? INT64_MAX : max_bytes;
    if (unpromised && PolicyOf(id) == EvictionPolicy::kNoEviction) {
      const int64_t floor = FloorBytes(id);
      const int64_t room = std::max(pools.TotalOf(id).bytes, floor) + *unpromised;
      pool.ceiling_bytes = std::min(pool.ceiling_bytes, std::max(room, floor));
    }
    if (pool.ceiling_bytes != INT64_MAX) bounded_.push_back(id);
  }
  has_ceilings_ = !bounded_.empty();
  pools.set_pressed(
      std::ranges::any_of(bounded_, [this](PoolId id) { return IsAboveCeiling(id); }));
}

bool PoolLimits::IsAboveCeiling(PoolId pool) const {
  const KeyspacePools& pools = keyspace_->pools();
  return pools.TotalOf(pool).bytes > pools.all()[pool].ceiling_bytes;
}

bool PoolLimits::IsFull(PoolId pool) const {
  if (keyspace_->tier() != nullptr || !IsAboveCeiling(pool)) return false;
  const EvictionPolicy policy = PolicyOf(pool);
  return policy == EvictionPolicy::kNoEviction ||
         (ScopeOf(policy) == KeyScope::kVolatile && keyspace_->pools().TotalOf(pool).expiries <= 0);
}

bool PoolLimits::MayGive(PoolId pool, const Entry& entry) const {
  const PoolUsage key{1, entry.has_expiry() ? 1 : 0, 1};
  return GivableBytesOf(pool, key, Purpose::kEviction) > 0;
}

bool PoolLimits::MayAllGive() const {
  for (PoolId pool = 0; pool < static_cast<PoolId>(keyspace_->pools().all().size()); ++pool) {
    const EvictionPolicy policy = PolicyOf(pool);
    if (policy == EvictionPolicy::kNoEviction || ScopeOf(policy) != KeyScope::kAll ||
        FloorBytes(pool) > 0)
      return false;
  }
  return true;
}

double PoolLimits::GivableBytesOf(PoolId pool, const PoolUsage& usage, Purpose purpose) const {
  if (usage.keys == 0) return 0;
  const EvictionPolicy policy = PolicyFor(pool, purpose);
  if (policy == EvictionPolicy::kNoEviction) return 0;
  const double bytes = usage.BytesIn(ScopeOf(policy));
  const int64_t floor = FloorBytes(pool);
  if (floor == 0) return bytes;
  const int64_t total = keyspace_->pools().TotalOf(pool).bytes;
  if (total <= floor) return 0;
  return bytes * static_cast<double>(total - floor) / static_cast<double>(total);
}

double PoolLimits::WeightOf(PoolId pool, const PoolUsage& usage) const {
  const PoolUsage weighed{usage.keys, usage.expiries, usage.weighed_bytes()};
  return GivableBytesOf(pool, weighed, Purpose::kEviction);
}

size_t PoolLimits::WeightOf(const PartitionTable& table) const {
  const KeyspacePools& pools = keyspace_->pools();
  const size_t all_bytes = table.data_bytes() - table.outsized_bytes;
  if (GoesByTtls()) return VolatileBytes(table.size(), table.expiry_count, all_bytes);
  if (!pools.active() || table.census == nullptr || table.census->layout != pools.table().layout())
    return all_bytes;
  // The census may be incomplete, and keys that it lacks count in full.
  auto bytes = static_cast<double>(all_bytes);
  for (PoolId pool = 0; pool < static_cast<PoolId>(table.census->by_pool.size()); ++pool) {
    const PoolUsage& usage = table.census->by_pool[pool];
    bytes -= static_cast<double>(usage.weighed_bytes()) - WeightOf(pool, usage);
  }
  return static_cast<size_t>(std::max(bytes, 0.0));
}

size_t PoolLimits::Weight() const {
  const KeyspaceUsage& usage = keyspace_->usage();
  const size_t all_bytes = usage.data_bytes() - usage.outsized_bytes();
  if (GoesByTtls()) return VolatileBytes(usage.key_count(), usage.expiry_count(), all_bytes);
  if (!keyspace_->pools().active() || !keyspace_->pools().is_counted()) return all_bytes;
  const std::span<const KeyspacePools::Pool> pools = keyspace_->pools().all();
  double bytes = 0;
  for (PoolId pool = 0; pool < static_cast<PoolId>(pools.size()); ++pool)
    bytes += WeightOf(pool, pools[pool].own);
  return static_cast<size_t>(bytes);
}

VictimScope PoolLimits::ScopeOfPool(PoolId pool, Purpose purpose) const {
  return {.policy = PolicyFor(pool, purpose),
          .pools = {pool},
          .only_spillable = purpose == Purpose::kSpill};
}

std::optional<VictimScope> PoolLimits::DrawGivers(Purpose purpose, uint32_t tried) const {
  const std::span<const KeyspacePools::Pool> pools = keyspace_->pools().all();
  std::array<PoolId, kPoolsMax> givers;
  size_t giver_count = 0;
  VictimScope scope{.only_spillable = purpose == Purpose::kSpill};
  double all_bytes = 0;
  for (PoolId pool = 0; pool < static_cast<PoolId>(pools.size()); ++pool) {
    const double bytes = GivableBytesOf(pool, pools[pool].own, purpose);
    if (bytes <= 0 || (tried & BitOf(PolicyFor(pool, purpose))) != 0) continue;
    givers[giver_count++] = pool;
    all_bytes += bytes;
    if (giver_count == 1 || keyspace_->rng().Chance(bytes / all_bytes))
      scope.policy = PolicyFor(pool, purpose);
  }
  if (giver_count == 0) return std::nullopt;
  for (const PoolId pool : std::span(givers).first(giver_count)) {
    if (PolicyFor(pool, purpose) == scope.policy) scope.pools.push_back(pool);
  }
  return scope;
}

}  // namespace torc
