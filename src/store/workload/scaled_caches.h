#pragma once
// ScaledCaches: miniature caches of the sampled keys, one for each of kScales. Each has the share of the
// memory that the sample has of all keys (Waldspurger and others, "Cache modeling and optimization using
// miniature simulations", ATC 2017).
//
// They evict the worst of a few random members, by a score that imitates the pool's policy. All share
// what is known of a key's use, so that a hit is one store for all of them.

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "base/rng.h"
#include "store/eviction_policy.h"
#include "store/pool/pool_rule.h"
#include "store/workload/hit_curve.h"

namespace torc {

// A key of the sample, whether or not it exists. Times are coarse, and count from the sample's start.
struct FollowedKey {
  static constexpr uint32_t kNever = UINT32_MAX;

  uint64_t hash = 0;
  uint32_t bytes = 0;
  // By a clock that counts what happens to sampled keys.
  uint32_t used_at = 0;
  uint32_t written_at = 0;
  uint32_t ttl = kNever;  // of its last write
  // A cache that has refilled the key has another deadline than one that has kept it.
  uint32_t first_deadline = kNever;
  std::array<uint32_t, kScaleCount> deadlines{};
  uint16_t db = 0;
  PoolId pool = kDefaultPool;
  ScaleSet held = 0;
  ScaleSet held_before = 0;  // just before it was last created
  ScaleSet listed = 0;       // among the members, where it stays until a sample meets it
  ScaleSet proven = 0;       // used since it came there
  uint8_t uses = 0;
  MissCause absence = MissCause::kFirstUse;  // why the largest cache lacks it, if it does
  bool was_read = false;                     // since it was last created
  bool awaits_fill = false;                  // its last read was a real miss
};

class ScaledCaches {
 public:
  using Place = uint16_t;  // of a key
  // Bytes are those of all keys, not of the sample; infinite if there is no limit.
  struct PoolLimit {
    EvictionPolicy policy = EvictionPolicy::kNoEviction;
    double floor_bytes = 0;
    double ceiling_bytes = 0;
  };
  struct Limits {
    std::array<double, kScaleCount> capacity_bytes{};
    std::vector<PoolLimit> pools{};  // at the present scale
    double sampled_share = 0;
  };
  struct Now {
    uint32_t event = 0;
    uint32_t time = 0;
  };

  // `keys` must outlive it.
  ScaledCaches(std::vector<FollowedKey>* keys, uint64_t seed) : keys_(keys), rng_(seed) {}

  void SetLimits(Limits limits);
  // Puts the key into these caches, or renews it there. They evict what does not fit.
  void Fill(Place place, ScaleSet scales, uint32_t deadline, Now now);
  void Resize(FollowedKey* key, uint32_t bytes);
  void Drop(FollowedKey* key, ScaleSet scales, MissCause cause);
  void DropExpired(FollowedKey* key, uint32_t time);
  // After keys have gone or changed their places.
  void Relist();

 private:
  struct PoolMembers {
    std::vector<Place> places;
    double bytes = 0;
  };
  struct Cache {
    std::vector<PoolMembers> pools;
    double bytes = 0;
    double samples_times = 1;  // as VictimPicker's
  };
  struct Candidate {
    FollowedKey* key = nullptr;
    double score = -1;
  };

  void Enter(Place place, size_t scale);
  void MakeRoom(size_t scale, PoolId pool, Now now);
  double GivableBytes(size_t scale, PoolId pool) const;
  // False if it finds no key that may go.
  bool EvictFromAny(size_t scale, Now now);
  bool Evict(size_t scale, const Candidate& victim);
  void Sample(size_t scale, PoolId pool, double share, Now now, Candidate* best);
  double Score(const FollowedKey& key, size_t scale, Now now);

  std::vector<FollowedKey>* keys_;
  Rng rng_;
  Limits limits_;
  std::array<Cache, kScaleCount> caches_;
};

}  // namespace torc
