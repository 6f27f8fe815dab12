#pragma once
// FollowedKey: a key of the KeySample, whether or not it exists, and what each of the ScaledCaches knows
// of it. Times are coarse, and count from the sample's start.

#include <array>
#include <cstddef>
#include <cstdint>

#include "store/pool/pool_rule.h"
#include "store/workload/hit_curve.h"

namespace torc {

struct FollowedKey {
  using Place = uint16_t;  // among the keys of the sample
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
  // As an entry's access clock: when it came there; under LFU its uses since; under S3-FIFO see ScaledS3Fifo.
  std::array<uint16_t, kScaleCount> clocks{};
  uint16_t db = 0;
  uint16_t partition = 0;
  PoolId pool = kDefaultPool;
  ScaleSet held = 0;
  ScaleSet held_before = 0;  // just before it was last created
  ScaleSet listed = 0;       // among the members, where it stays until a sample meets it
  ScaleSet on_trial = 0;     // under S3-FIFO; where it is not held, it was evicted on trial
  // Uses that `clocks` lack, so that a hit is one store for all caches.
  uint8_t new_uses = 0;
  MissCause absence = MissCause::kFirstUse;  // why the largest cache lacks it, if it does
  bool was_read : 1 = false;                 // since it was last created
  bool awaits_fill : 1 = false;              // its last read was a real miss
  bool was_refused : 1 = false;              // its last write, for lack of memory
};

}  // namespace torc
