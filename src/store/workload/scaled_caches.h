#pragma once
// ScaledCaches: miniature caches of the sampled keys, one for each of kScales. Each has the share of the
// memory that the sample has of all keys (Waldspurger and others, "Cache modeling and optimization using
// miniature simulations", ATC 2017).
//
// They evict as VictimPicker does (store/victim_picker.h), but take the worst of a few random members where
// that keeps a list of candidates. One that can evict nothing refuses new keys.

#include <absl/container/inlined_vector.h>

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "base/rng.h"
#include "store/eviction_policy.h"
#include "store/pool/pool_rule.h"
#include "store/workload/followed_key.h"
#include "store/workload/hit_curve.h"
#include "store/workload/scaled_s3_fifo.h"

namespace torc {

class ScaledCaches {
 public:
  using Place = FollowedKey::Place;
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
  ScaledCaches(std::vector<FollowedKey>* keys, uint64_t seed);

  void SetLimits(Limits limits);
  // Puts the key into these caches, or renews it there. They evict what does not fit, or refuse it.
  void Fill(Place place, ScaleSet scales, uint32_t deadline, Now now);
  // A read that only these caches have seen.
  void UseIn(FollowedKey* key, ScaleSet scales);
  void Resize(FollowedKey* key, uint32_t bytes);
  void Drop(FollowedKey* key, ScaleSet scales, MissCause cause);
  void DropExpired(FollowedKey* key, uint32_t time);
  // After keys have gone or changed their places.
  void Relist();
  // By scale: how much more or less room another sample would find, as the standard deviation of a
  // fraction. A few large keys that happen to be in the sample, or not, make it large.
  std::array<double, kScaleCount> RoomDeviations() const;

 private:
  struct PoolMembers {
    std::vector<Place> places;
    size_t count = 0;  // of those that are held
    double bytes = 0;
  };
  struct Cache {
    std::vector<PoolMembers> pools;
    size_t count = 0;
    double bytes = 0;
    double squared_bytes = 0;
    double samples_times = 1;  // as VictimPicker's
    ScaledS3Fifo s3_fifo;
  };
  // The pools of one policy among which a victim is looked for.
  struct Scope {
    struct Part {
      PoolId pool;
      double share;  // of the samples
    };
    size_t scale = 0;
    Now now;
    EvictionPolicy policy = EvictionPolicy::kNoEviction;
    absl::InlinedVector<Part, 16> parts{};
    double mean_bytes = 0;
  };
  struct Candidate {
    FollowedKey* key = nullptr;
    double score = -1;
  };

  void Enter(Place place, size_t scale);
  // `sign`: 1 or -1.
  void CountBytes(const FollowedKey& key, size_t scale, double sign);
  // These three return false if they find no key that may go.
  bool MakeRoom(size_t scale, PoolId pool, Now now);
  bool EvictFromAny(size_t scale, Now now);
  bool Evict(Scope scope);
  double GivableBytes(size_t scale, PoolId pool) const;
  Candidate PickByS3Fifo(const Scope& scope);
  // The pool whose oldest key on trial is due; nothing if the trial has room.
  std::optional<PoolId> PoolOfFullTrial(const Scope& scope);
  // Decides about the pool's oldest key on trial; null if it stays, or has gone.
  FollowedKey* EndTrial(const Scope& scope, PoolId pool);
  Candidate PickByScore(const Scope& scope);
  void Sample(const Scope& scope, Scope::Part part, Candidate* best);
  double Score(const Scope& scope, const FollowedKey& key);

  std::vector<FollowedKey>* keys_;
  Rng rng_;
  Limits limits_;
  std::array<Cache, kScaleCount> caches_;
};

}  // namespace torc
