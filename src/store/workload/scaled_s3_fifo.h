#pragma once
// ScaledS3Fifo: what S3Fifo (store/s3_fifo.h) is to a keyspace, for one of the ScaledCaches. The real one
// does not shrink to a few hundred keys, and six of it would take more memory than the sample.
//
// A held key's 16-bit clock: 2 bits of uses, and 14 of a stamp that counts arrivals by eights. An evicted
// key's clock counts the keys that were remembered before it.

#include <cstddef>
#include <cstdint>
#include <deque>
#include <span>
#include <vector>

#include "base/rng.h"
#include "store/workload/followed_key.h"

namespace torc {

class ScaledS3Fifo {
 public:
  using Place = FollowedKey::Place;

  explicit ScaledS3Fifo(size_t scale = 0) : scale_(scale) {}

  // Adds the key's new uses to its clocks, in all caches that hold it.
  static void CountNewUses(FollowedKey* key);
  int Uses(const FollowedKey& key) const;
  double Age(const FollowedKey& key) const;

  // `key_count`: of the cache.
  void Arrive(FollowedKey* key, Place place, size_t key_count, Rng& rng);
  void Establish(FollowedKey* key) { Restamp(key, 0); }
  void PassOver(FollowedKey* key) { Restamp(key, Uses(*key) - 1); }
  // The key is being evicted on trial.
  void Remember(FollowedKey* key);

  size_t TrialSize(PoolId pool) const { return pool < rings_.size() ? rings_[pool].size() : 0; }
  // The pool's oldest on trial, of which there must be one. Its trial may have ended by now.
  Place TakeOldest(PoolId pool);
  // After keys have gone or changed their places.
  void Relist(std::span<const FollowedKey> keys);

 private:
  uint16_t StampNow() const;
  int StampAge(const FollowedKey& key) const;
  void Restamp(FollowedKey* key, int uses);
  std::deque<Place>& RingOf(PoolId pool);

  size_t scale_;
  uint32_t arrivals_ = 0;
  uint16_t remembered_ = 0;
  std::vector<std::deque<Place>> rings_;  // by pool
};

}  // namespace torc
