#pragma once

// RoundTrips: how far away a member is, judged by the last few pings. A member counts as far only if
// all of them were slow, so a busy or paused node in the same rack stays near.

#include <algorithm>
#include <array>
#include <cstdint>

#include "base/ids.h"

namespace torc::cluster {

class RoundTrips {
 public:
  static constexpr int64_t kFarUs = 10'000;
  static constexpr int64_t kDistanceUsMax = 2'000'000;

  // Returns whether distance_us has changed.
  bool Add(MonoUs sent_at, MonoUs now) {
    // Pings that overlap have met the same hold-up, and count once.
    if (sent_at < added_at_) return false;
    const auto sample_us = static_cast<int32_t>(std::min(now - sent_at, kDistanceUsMax));
    if (!is_known()) samples_us_.fill(sample_us);
    added_at_ = now;
    std::shift_left(samples_us_.begin(), samples_us_.end(), 1);
    samples_us_.back() = sample_us;
    auto sorted = samples_us_;
    std::ranges::sort(sorted);
    const int64_t far_us = distance_us_ > 0 ? kFarUs / 2 : kFarUs;
    const int32_t usual_us =
        sorted.front() < far_us ? 0 : std::min(sorted[sorted.size() / 2], 2 * sorted.front());
    if (3 * std::max(usual_us, distance_us_) <= 4 * std::min(usual_us, distance_us_)) return false;
    distance_us_ = usual_us;
    return true;
  }
  bool is_known() const { return added_at_ != MonoUs(INT64_MIN); }
  // The usual round trip, to within a third; 0 for a member that is near.
  int64_t distance_us() const { return distance_us_; }

 private:
  MonoUs added_at_{INT64_MIN};
  std::array<int32_t, 5> samples_us_{};
  int32_t distance_us_ = 0;
};

}  // namespace torc::cluster
