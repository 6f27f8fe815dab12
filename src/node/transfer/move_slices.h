#pragma once

// MoveSlices: decides when a shard works on saving a moving partition, or on freeing a moved one.
// Each takes some milliseconds. Meanwhile a write waits for one slice in each of its turns, as do
// threads that share the core. So while clients write the slices are spread out, unless the work
// piles up.
//
// Pure: the caller passes in the time.

#include <cstdint>
#include <utility>

#include "cluster/ids.h"

namespace torc::cluster {

class MoveSlices {
 public:
  // Whether this turn has a slice. `writes` is the count of the shard's writes so far.
  bool Begin(bool has_work, uint64_t writes, MonoUs now) {
    constexpr int64_t kAfterWritesUs = 5'000;
    constexpr int64_t kSpreadUsMax = 100'000;
    if (std::exchange(writes_, writes) != writes) busy_until_ = now + kAfterWritesUs;
    if (!std::exchange(had_work_, has_work)) work_since_ = now;
    is_spread_ = has_work && now < busy_until_ && now < work_since_ + kSpreadUsMax;
    return has_work && (!is_spread_ || now >= next_at_);
  }
  // Records that the slice ran from `began` until `now`.
  void End(MonoUs began, MonoUs now) {
    constexpr int64_t kRestsInSlice = 5;
    next_at_ = now + kRestsInSlice * (now - began);
  }
  // If true, the next slice waits for a turn caused by clients or by the shard's tick.
  bool is_spread() const { return is_spread_; }

 private:
  uint64_t writes_ = 0;
  MonoUs busy_until_{INT64_MIN};
  bool had_work_ = false;
  MonoUs work_since_;  // since when there has been work without a break
  MonoUs next_at_{INT64_MIN};
  bool is_spread_ = false;
};

}  // namespace torc::cluster
