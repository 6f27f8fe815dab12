#include "store/workload/scaled_caches.h"

#include <algorithm>
#include <cmath>
#include <limits>
#include <utility>

namespace torc {
namespace {

ScaleSet OnlyScale(size_t scale) {
  return static_cast<ScaleSet>(1U << scale);
}

}  // namespace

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
  members.bytes += key.bytes;
  caches_[scale].bytes += key.bytes;
}

void ScaledCaches::Fill(Place place, ScaleSet scales, uint32_t deadline, Now now) {
  FollowedKey& key = (*keys_)[place];
  const ScaleSet held_before = key.held;
  // S3-FIFO remembers evicted keys for about as long as a cache of twice the size keeps them.
  const bool remembers = ClockKindOf(limits_.pools[key.pool].policy) == ClockKind::kS3Fifo;
  for (size_t scale = 0; scale < kScaleCount; ++scale) {
    if (!HasScale(scales, scale)) continue;
    key.deadlines[scale] = deadline;
    if (!HasScale(held_before, scale)) Enter(place, scale);
  }
  if (remembers) key.proven |= scales & ~held_before & held_before >> 1;
  key.first_deadline = scales == kAllScales ? deadline : std::min(key.first_deadline, deadline);
  for (size_t scale = 0; scale < kScaleCount; ++scale) MakeRoom(scale, key.pool, now);
}

void ScaledCaches::Resize(FollowedKey* key, uint32_t bytes) {
  const double growth = static_cast<double>(bytes) - std::exchange(key->bytes, bytes);
  for (size_t scale = 0; scale < kScaleCount; ++scale) {
    if (!HasScale(key->held, scale)) continue;
    caches_[scale].bytes += growth;
    caches_[scale].pools[key->pool].bytes += growth;
  }
}

void ScaledCaches::Drop(FollowedKey* key, ScaleSet scales, MissCause cause) {
  for (size_t scale = 0; scale < kScaleCount; ++scale) {
    if (!HasScale(key->held & scales, scale)) continue;
    caches_[scale].bytes -= key->bytes;
    caches_[scale].pools[key->pool].bytes -= key->bytes;
  }
  if (HasScale(scales, kScaleCount - 1)) key->absence = cause;
  key->held &= static_cast<ScaleSet>(~scales);
  key->proven &= key->held;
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
  for (Cache& cache : caches_) cache = {.pools = std::vector<PoolMembers>(limits_.pools.size())};
  for (size_t place = 0; place < keys_->size(); ++place) {
    FollowedKey& key = (*keys_)[place];
    key.listed = 0;
    for (size_t scale = 0; scale < kScaleCount; ++scale) {
      if (HasScale(key.held, scale)) Enter(static_cast<Place>(place), scale);
    }
  }
}

// --- Eviction

void ScaledCaches::MakeRoom(size_t scale, PoolId pool, Now now) {
  // After a limit has shrunk, later writes go on.
  constexpr int kEvictionsMax = 64;
  Cache& cache = caches_[scale];
  const double ceiling_bytes =
      limits_.pools[pool].ceiling_bytes * kScales[scale] * limits_.sampled_share;
  for (int i = 0; i < kEvictionsMax && cache.pools[pool].bytes > ceiling_bytes; ++i) {
    Candidate victim;
    Sample(scale, pool, 1, now, &victim);
    if (!Evict(scale, victim)) break;
  }
  const double capacity_bytes = limits_.capacity_bytes[scale] * limits_.sampled_share;
  for (int i = 0; i < kEvictionsMax && cache.bytes > capacity_bytes; ++i) {
    if (!EvictFromAny(scale, now)) break;
  }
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
  EvictionPolicy policy = EvictionPolicy::kNoEviction;
  double all_bytes = 0;
  for (PoolId pool = 0; pool < pool_count; ++pool) {
    const double bytes = GivableBytes(scale, pool);
    all_bytes += bytes;
    if (bytes > 0 && rng_.Chance(bytes / all_bytes)) policy = limits_.pools[pool].policy;
  }
  Candidate victim;
  for (PoolId pool = 0; pool < pool_count; ++pool) {
    const double bytes = limits_.pools[pool].policy == policy ? GivableBytes(scale, pool) : 0;
    if (bytes > 0) Sample(scale, pool, bytes / all_bytes, now, &victim);
  }
  return Evict(scale, victim);
}

bool ScaledCaches::Evict(size_t scale, const Candidate& victim) {
  constexpr double kSamplesTimesMax = 4;
  if (victim.key == nullptr) return false;
  FollowedKey& key = *victim.key;
  const PoolMembers& members = caches_[scale].pools[key.pool];
  const double times = key.bytes * static_cast<double>(members.places.size()) / members.bytes;
  caches_[scale].samples_times = std::clamp(times, 1.0, kSamplesTimesMax);
  Drop(&key, OnlyScale(scale),
       std::isinf(victim.score) ? MissCause::kExpired : MissCause::kEvicted);
  return true;
}

void ScaledCaches::Sample(size_t scale, PoolId pool, double share, Now now, Candidate* best) {
  constexpr double kSamples = 16;
  const EvictionPolicy policy = limits_.pools[pool].policy;
  const double times = ClockKindOf(policy) == ClockKind::kS3Fifo ? caches_[scale].samples_times : 1;
  std::vector<Place>& places = caches_[scale].pools[pool].places;
  auto left = static_cast<int>(std::ceil(kSamples * times * share));
  while (left > 0 && !places.empty()) {
    Place& place = places[rng_.Below(places.size())];
    FollowedKey& key = (*keys_)[place];
    if (!HasScale(key.held, scale)) {
      key.listed &= static_cast<ScaleSet>(~OnlyScale(scale));
      place = places.back();
      places.pop_back();
      continue;
    }
    --left;
    if (const double score = Score(key, scale, now); score > best->score) *best = {&key, score};
  }
}

// The higher, the sooner the key goes. Negative: it may not. Infinite: it has expired.
double ScaledCaches::Score(const FollowedKey& key, size_t scale, Now now) {
  const EvictionPolicy policy = limits_.pools[key.pool].policy;
  const uint32_t deadline = key.deadlines[scale];
  if (now.time > deadline) return std::numeric_limits<double>::infinity();
  if (!MayEvictUnder(policy, deadline != FollowedKey::kNever)) return -1;
  if (IsRandom(policy)) return rng_.Unit();
  if (policy == EvictionPolicy::kVolatileTtl) return FollowedKey::kNever - deadline;
  const double idle = now.event - key.used_at + 1.0;
  const int uses = HasScale(key.proven, scale) ? key.uses : 0;
  switch (ClockKindOf(policy)) {
    case ClockKind::kLru:
      return idle;
    case ClockKind::kLfu:
      return UINT8_MAX - uses + rng_.Unit();
    case ClockKind::kS3Fifo:
      return idle * key.bytes / (1 + 4 * std::min(uses, 15));
    default:
      return now.event - key.written_at;
  }
}

}  // namespace torc
