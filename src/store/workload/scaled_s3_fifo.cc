#include "store/workload/scaled_s3_fifo.h"

#include <algorithm>
#include <cmath>
#include <functional>

namespace torc {
namespace {

constexpr int kScaledUsesBits = 2;
constexpr int kScaledUsesMax = (1 << kScaledUsesBits) - 1;

int UsesInClock(uint16_t clock, const FollowedKey& key) {
  return std::min((clock & kScaledUsesMax) + key.new_uses, kScaledUsesMax);
}

}  // namespace

// --- Clocks

void ScaledS3Fifo::CountNewUses(FollowedKey* key) {
  for (size_t scale = 0; scale < kScaleCount; ++scale) {
    uint16_t& clock = key->clocks[scale];
    if (HasScale(key->held, scale))
      clock = static_cast<uint16_t>((clock & ~kScaledUsesMax) | UsesInClock(clock, *key));
  }
  key->new_uses = 0;
}

int ScaledS3Fifo::Uses(const FollowedKey& key) const {
  return UsesInClock(key.clocks[scale_], key);
}

uint16_t ScaledS3Fifo::StampNow() const {
  return static_cast<uint16_t>(arrivals_ >> 3 << kScaledUsesBits);
}

int ScaledS3Fifo::StampAge(const FollowedKey& key) const {
  return static_cast<uint16_t>(StampNow() - (key.clocks[scale_] & ~kScaledUsesMax)) >>
         kScaledUsesBits;
}

double ScaledS3Fifo::Age(const FollowedKey& key) const {
  constexpr double kUnusedTimes = 4;
  const double age = StampAge(key) + 0.5;
  if (!HasScale(key.on_trial, scale_)) return age;
  return Uses(key) == 0 ? age * kUnusedTimes : 0;
}

void ScaledS3Fifo::Restamp(FollowedKey* key, int uses) {
  CountNewUses(key);
  ++arrivals_;
  key->clocks[scale_] = static_cast<uint16_t>(StampNow() | uses);
  key->on_trial &= OtherScales(scale_);
}

// --- The trial

std::deque<ScaledS3Fifo::Place>& ScaledS3Fifo::RingOf(PoolId pool) {
  if (pool >= rings_.size()) rings_.resize(pool + size_t{1});
  return rings_[pool];
}

// The real one remembers a key in one of a half to one byte for each key, until another takes that byte.
void ScaledS3Fifo::Arrive(FollowedKey* key, Place place, size_t key_count, Rng& rng) {
  constexpr double kBytesPerKey = 0.7;
  const double others = static_cast<uint16_t>(remembered_ - key->clocks[scale_]);
  const bool has_returned =
      HasScale(key->on_trial, scale_) &&
      rng.Chance(std::exp(-others / (kBytesPerKey * static_cast<double>(key_count))));
  Establish(key);
  if (has_returned) return;
  key->on_trial |= OnlyScale(scale_);
  std::deque<Place>& ring = RingOf(key->pool);
  ring.push_back(place);
  // While nothing is evicted, keys that expire or are deleted would pile up here.
  while (ring.size() > key_count) ring.pop_front();
}

void ScaledS3Fifo::Remember(FollowedKey* key) {
  key->clocks[scale_] = ++remembered_;
  key->on_trial |= OnlyScale(scale_);
}

ScaledS3Fifo::Place ScaledS3Fifo::TakeOldest(PoolId pool) {
  const Place oldest = rings_[pool].front();
  rings_[pool].pop_front();
  return oldest;
}

void ScaledS3Fifo::Relist(std::span<const FollowedKey> keys) {
  rings_.clear();
  for (size_t place = 0; place < keys.size(); ++place) {
    if (HasScale(keys[place].held & keys[place].on_trial, scale_))
      RingOf(keys[place].pool).push_back(static_cast<Place>(place));
  }
  for (std::deque<Place>& ring : rings_)
    std::ranges::sort(ring, std::greater{}, [&](Place place) { return StampAge(keys[place]); });
}

}  // namespace torc
