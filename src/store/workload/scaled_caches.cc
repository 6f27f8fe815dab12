#include "store/workload/scaled_caches.h"

#include <algorithm>
#include <cmath>
#include <limits>
#include <utility>

#include "store/s3_fifo.h"

namespace torc {
namespace {

bool IsS3Fifo(EvictionPolicy policy) {
  return ClockKindOf(policy) == ClockKind::kS3Fifo;
}

int UsesUnderLfu(const FollowedKey& key, size_t scale) {
  return std::min(key.clocks[scale] + key.new_uses, UINT16_MAX);
}

// The clock of FIFO and LRM counts events by sixteens, so it comes round after a million.
uint16_t ClockOfEvent(uint32_t event) {
  return static_cast<uint16_t>(event >> 4);
}
uint32_t EventsSince(uint16_t clock, uint32_t event) {
  return uint32_t{static_cast<uint16_t>(ClockOfEvent(event) - clock)} << 4;
}

void CountNewUses(FollowedKey* key, ClockKind kind) {
  if (kind == ClockKind::kS3Fifo) ScaledS3Fifo::CountNewUses(key);
  for (size_t scale = 0; kind == ClockKind::kLfu && scale < kScaleCount; ++scale)
    key->clocks[scale] = static_cast<uint16_t>(UsesUnderLfu(*key, scale));
  key->new_uses = 0;
}

}  // namespace

ScaledCaches::ScaledCaches(std::vector<FollowedKey>* keys, uint64_t seed)
    : keys_(keys), rng_(seed) {
  for (size_t scale = 0; scale < kScaleCount; ++scale) caches_[scale].s3_fifo = ScaledS3Fifo(scale);
}

void ScaledCaches::SetLimits(Limits limits) {
  limits_ = std::move(limits);
  for (Cache& cache : caches_) cache.pools.resize(limits_.pools.size());
}

// --- Members

void ScaledCaches::Enter(Place place, size_t scale) {
  FollowedKey& key = (*keys_)[place];
  PoolMembers& members = caches_[scale].pools[key.pool];
  if (!HasScale(key.listed, scale)) members.places.push_back(place);
  key.listed |= OnlyScale(scale);
  key.held |= OnlyScale(scale);
  ++members.count;
  ++caches_[scale].count;
  CountBytes(key, scale, 1);
}

void ScaledCaches::CountBytes(const FollowedKey& key, size_t scale, double sign) {
  Cache& cache = caches_[scale];
  const double bytes = sign * key.bytes;
  cache.pools[key.pool].bytes += bytes;
  cache.bytes += bytes;
  cache.squared_bytes += bytes * key.bytes;
}

std::array<double, kScaleCount> ScaledCaches::RoomDeviations() const {
  std::array<double, kScaleCount> deviations{};
  // Where keys are evicted, the large ones come and go, and that evens out.
  const auto evicts = [](const PoolLimit& pool) {
    return pool.policy != EvictionPolicy::kNoEviction;
  };
  if (std::ranges::any_of(limits_.pools, evicts)) return deviations;
  for (size_t scale = 0; scale < kScaleCount; ++scale) {
    const Cache& cache = caches_[scale];
    const double variance = std::max(cache.squared_bytes, 0.0) * (1 - limits_.sampled_share);
    deviations[scale] = std::sqrt(variance) / std::max(cache.bytes, 1.0);
  }
  return deviations;
}

void ScaledCaches::Fill(Place place, ScaleSet scales, uint32_t deadline, Now now) {
  FollowedKey& key = (*keys_)[place];
  const auto entered = static_cast<ScaleSet>(scales & ~key.held);
  const ClockKind kind = ClockKindOf(limits_.pools[key.pool].policy);
  CountNewUses(&key, kind);
  key.first_deadline = scales == kAllScales ? deadline : std::min(key.first_deadline, deadline);
  for (size_t scale = 0; scale < kScaleCount; ++scale) {
    if (HasScale(scales, scale)) key.deadlines[scale] = deadline;
    // As in a server, room is made first: a new key is not its own victim.
    const bool has_room = MakeRoom(scale, key.pool, now);
    if (!HasScale(entered, scale)) continue;
    if (!has_room) {
      Drop(&key, OnlyScale(scale), MissCause::kRefused);
      continue;
    }
    Enter(place, scale);
    if (kind == ClockKind::kS3Fifo) {
      caches_[scale].s3_fifo.Arrive(&key, place, caches_[scale].count, rng_);
    } else {
      key.clocks[scale] = kind == ClockKind::kLfu ? 0 : ClockOfEvent(now.event);
    }
  }
}

void ScaledCaches::UseIn(FollowedKey* key, ScaleSet scales) {
  const ClockKind kind = ClockKindOf(limits_.pools[key->pool].policy);
  CountNewUses(key, kind);
  const auto unused = key->clocks;
  key->new_uses = 1;
  CountNewUses(key, kind);
  for (size_t scale = 0; scale < kScaleCount; ++scale) {
    if (!HasScale(scales, scale)) key->clocks[scale] = unused[scale];
  }
}

void ScaledCaches::Resize(FollowedKey* key, uint32_t bytes) {
  const auto count = [&](double sign) {
    for (size_t scale = 0; scale < kScaleCount; ++scale) {
      if (HasScale(key->held, scale)) CountBytes(*key, scale, sign);
    }
  };
  if (bytes == key->bytes) return;
  count(-1);
  key->bytes = bytes;
  count(1);
}

void ScaledCaches::Drop(FollowedKey* key, ScaleSet scales, MissCause cause) {
  for (size_t scale = 0; scale < kScaleCount; ++scale) {
    if (!HasScale(key->held & scales, scale)) continue;
    --caches_[scale].count;
    --caches_[scale].pools[key->pool].count;
    CountBytes(*key, scale, -1);
  }
  if (HasScale(scales, kScaleCount - 1)) key->absence = cause;
  key->on_trial &= static_cast<ScaleSet>(~(key->held & scales));
  key->held &= static_cast<ScaleSet>(~scales);
}

void ScaledCaches::DropExpired(FollowedKey* key, uint32_t time) {
  if (time <= key->first_deadline) return;
  key->first_deadline = FollowedKey::kNever;
  for (size_t scale = 0; scale < kScaleCount; ++scale) {
    const bool is_due = time > key->deadlines[scale];
    // An evicted key that would have expired by now is no reason for more memory.
    if (is_due && (HasScale(key->held, scale) || key->absence == MissCause::kEvicted))
      Drop(key, OnlyScale(scale), MissCause::kExpired);
    if (!is_due) key->first_deadline = std::min(key->first_deadline, key->deadlines[scale]);
  }
}

void ScaledCaches::Relist() {
  for (Cache& cache : caches_) {
    cache = {.pools = std::vector<PoolMembers>(limits_.pools.size()),
             .s3_fifo = std::move(cache.s3_fifo)};
    cache.s3_fifo.Relist(*keys_);
  }
  for (size_t place = 0; place < keys_->size(); ++place) {
    FollowedKey& key = (*keys_)[place];
    key.listed = 0;
    for (size_t scale = 0; scale < kScaleCount; ++scale) {
      if (HasScale(key.held, scale)) Enter(static_cast<Place>(place), scale);
    }
  }
}

// --- Eviction

bool ScaledCaches::MakeRoom(size_t scale, PoolId pool, Now now) {
  // After a limit has shrunk, later writes go on.
  constexpr int kEvictionsMax = 64;
  Cache& cache = caches_[scale];
  const PoolLimit& limit = limits_.pools[pool];
  const double ceiling_bytes = limit.ceiling_bytes * kScales[scale] * limits_.sampled_share;
  for (int i = 0; i < kEvictionsMax && cache.pools[pool].bytes > ceiling_bytes; ++i) {
    if (!Evict({.scale = scale, .now = now, .policy = limit.policy, .parts = {{pool, 1}}}))
      return false;
  }
  const double capacity_bytes = limits_.capacity_bytes[scale] * limits_.sampled_share;
  for (int i = 0; i < kEvictionsMax && cache.bytes > capacity_bytes; ++i) {
    if (!EvictFromAny(scale, now)) return false;
  }
  return true;
}

double ScaledCaches::GivableBytes(size_t scale, PoolId pool) const {
  const PoolLimit& limit = limits_.pools[pool];
  if (limit.policy == EvictionPolicy::kNoEviction) return 0;
  const double floor_bytes = limit.floor_bytes * kScales[scale] * limits_.sampled_share;
  return std::max(caches_[scale].pools[pool].bytes - floor_bytes, 0.0);
}

// As PoolLimits has it: a policy is drawn by bytes, and its pools compete key by key.
bool ScaledCaches::EvictFromAny(size_t scale, Now now) {
  const auto pool_count = static_cast<PoolId>(limits_.pools.size());
  Scope scope{.scale = scale, .now = now};
  double all_bytes = 0;
  for (PoolId pool = 0; pool < pool_count; ++pool) {
    const double bytes = GivableBytes(scale, pool);
    all_bytes += bytes;
    if (bytes > 0 && rng_.Chance(bytes / all_bytes)) scope.policy = limits_.pools[pool].policy;
  }
  for (PoolId pool = 0; pool < pool_count; ++pool) {
    const double bytes = limits_.pools[pool].policy == scope.policy ? GivableBytes(scale, pool) : 0;
    if (bytes > 0) scope.parts.push_back({pool, bytes / all_bytes});
  }
  return Evict(std::move(scope));
}

bool ScaledCaches::Evict(Scope scope) {
  constexpr double kSamplesTimesMax = 8;
  if (scope.policy == EvictionPolicy::kNoEviction) return false;
  Cache& cache = caches_[scope.scale];
  double count = 0;
  for (const Scope::Part part : scope.parts) {
    count += static_cast<double>(cache.pools[part.pool].count);
    scope.mean_bytes += cache.pools[part.pool].bytes;
  }
  scope.mean_bytes = std::max(scope.mean_bytes / std::max(count, 1.0), 1.0);
  const Candidate victim = IsS3Fifo(scope.policy) ? PickByS3Fifo(scope) : PickByScore(scope);
  if (victim.key == nullptr) return false;
  const double times_mean = victim.key->bytes / scope.mean_bytes;
  cache.samples_times = std::clamp(times_mean * times_mean, 1.0, kSamplesTimesMax);
  const bool has_expired = std::isinf(victim.score);
  const bool is_remembered = !has_expired && HasScale(victim.key->on_trial, scope.scale);
  Drop(victim.key, OnlyScale(scope.scale), has_expired ? MissCause::kExpired : MissCause::kEvicted);
  if (is_remembered) cache.s3_fifo.Remember(victim.key);
  return true;
}

// --- Policies

ScaledCaches::Candidate ScaledCaches::PickByS3Fifo(const Scope& scope) {
  constexpr int kRoundsMax = 128;
  ScaledS3Fifo& s3_fifo = caches_[scope.scale].s3_fifo;
  for (int round = 0; round < kRoundsMax; ++round) {
    if (const std::optional<PoolId> pool = PoolOfFullTrial(scope)) {
      if (FollowedKey* const key = EndTrial(scope, *pool)) return {key, 0};
      continue;
    }
    const Candidate best = PickByScore(scope);
    if (best.key == nullptr || std::isinf(best.score) || s3_fifo.Uses(*best.key) == 0) return best;
    s3_fifo.PassOver(best.key);
  }
  return PickByScore(scope);
}

std::optional<PoolId> ScaledCaches::PoolOfFullTrial(const Scope& scope) {
  const Cache& cache = caches_[scope.scale];
  std::optional<PoolId> drawn;
  size_t trial_count = 0;
  size_t key_count = 0;
  for (const Scope::Part part : scope.parts) {
    const size_t on_trial = cache.s3_fifo.TrialSize(part.pool);
    trial_count += on_trial;
    key_count += cache.pools[part.pool].count;
    if (on_trial > 0 && rng_.Below(trial_count) < on_trial) drawn = part.pool;
  }
  const bool is_full =
      S3Fifo::IsTrialFull(static_cast<int64_t>(trial_count), static_cast<int64_t>(key_count));
  return is_full ? drawn : std::nullopt;
}

FollowedKey* ScaledCaches::EndTrial(const Scope& scope, PoolId pool) {
  ScaledS3Fifo& s3_fifo = caches_[scope.scale].s3_fifo;
  FollowedKey& key = (*keys_)[s3_fifo.TakeOldest(pool)];
  if (!HasScale(key.held & key.on_trial, scope.scale)) return nullptr;
  const bool has_deadline = key.deadlines[scope.scale] != FollowedKey::kNever;
  if (s3_fifo.Uses(key) == 0 && MayEvictUnder(scope.policy, has_deadline) &&
      key.bytes >= scope.mean_bytes / 2)
    return &key;
  s3_fifo.Establish(&key);
  return nullptr;
}

ScaledCaches::Candidate ScaledCaches::PickByScore(const Scope& scope) {
  Candidate best;
  for (const Scope::Part part : scope.parts) Sample(scope, part, &best);
  return best;
}

void ScaledCaches::Sample(const Scope& scope, Scope::Part part, Candidate* best) {
  constexpr double kSamples = 8;
  Cache& cache = caches_[scope.scale];
  std::vector<Place>& places = cache.pools[part.pool].places;
  const double times = IsS3Fifo(scope.policy) ? cache.samples_times : 1;
  auto left = static_cast<int>(std::ceil(kSamples * times * part.share));
  // Keys that may not go are passed by, as the real sampler passes keys without a deadline.
  for (int tries = 8 * left; left > 0 && tries > 0 && !places.empty();) {
    Place& place = places[rng_.Below(places.size())];
    FollowedKey& key = (*keys_)[place];
    if (!HasScale(key.held, scope.scale)) {
      key.listed &= OtherScales(scope.scale);
      place = places.back();
      places.pop_back();
      continue;
    }
    const double score = Score(scope, key);
    --tries;
    if (score >= 0) --left;
    if (score > best->score) *best = {&key, score};
  }
}

// The higher, the sooner the key goes. Negative: it may not. Infinite: it has expired.
double ScaledCaches::Score(const Scope& scope, const FollowedKey& key) {
  const uint32_t deadline = key.deadlines[scope.scale];
  if (scope.now.time > deadline) return std::numeric_limits<double>::infinity();
  if (!MayEvictUnder(scope.policy, deadline != FollowedKey::kNever)) return -1;
  if (IsRandom(scope.policy)) return rng_.Unit();
  if (scope.policy == EvictionPolicy::kVolatileTtl) return FollowedKey::kNever - deadline;
  switch (ClockKindOf(scope.policy)) {
    case ClockKind::kLru:
      return scope.now.event - key.used_at;
    case ClockKind::kLfu:
      return UINT16_MAX - UsesUnderLfu(key, scope.scale) + rng_.Unit();
    case ClockKind::kS3Fifo: {
      const ScaledS3Fifo& s3_fifo = caches_[scope.scale].s3_fifo;
      const double bytes = key.bytes;
      return s3_fifo.Age(key) *
             (s3_fifo.Uses(key) < 2 ? bytes : std::min(bytes, 4 * scope.mean_bytes));
    }
    default:
      // A cache that has refilled the key has written it later than one that has kept it.
      return std::min<uint32_t>(scope.now.event - key.written_at,
                                EventsSince(key.clocks[scope.scale], scope.now.event));
  }
}

}  // namespace torc
