#pragma once
// The hit ratio that other amounts of memory would give.
//
// Real reads and hits are counted exactly. The sample only tells what each size would have changed, so a
// hot key that happens to be in it, or not, does no harm.

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

namespace torc {

// The sizes that are simulated, as multiples of the present limit.
inline constexpr std::array<double, 6> kScales = {0.25, 0.5, 1, 2, 4, 8};
inline constexpr size_t kScaleCount = kScales.size();
inline constexpr size_t kPresentScale = 2;

// A bit for each scale.
using ScaleSet = uint8_t;
inline constexpr ScaleSet kAllScales = (1U << kScaleCount) - 1;
inline bool HasScale(ScaleSet scales, size_t scale) {
  return (scales >> scale & 1) != 0;
}
inline ScaleSet OnlyScale(size_t scale) {
  return static_cast<ScaleSet>(1U << scale);
}
inline ScaleSet OtherScales(size_t scale) {
  return kAllScales ^ OnlyScale(scale);
}

// More memory cures evicted keys and refused writes. Nodes send their counts in this order.
enum class MissCause : uint8_t { kFirstUse, kExpired, kDeleted, kEvicted, kRefused, kUnknown };
inline constexpr std::array<std::string_view, 6> kMissCauseNames = {
    "first_use", "expired", "deleted", "evicted", "refused", "unknown"};
// The same as fields of POOL STATS.
inline constexpr std::array<std::string_view, kMissCauseNames.size()> kMissCauseFields = {
    "misses-first-use", "misses-expired", "misses-deleted",
    "misses-evicted",   "misses-refused", "misses-unknown"};

// Those of several shards or nodes are added.
struct CurveTally {
  void Add(const CurveTally& other);
  double misses() const { return reads - hits; }
  // The real misses, shared out as the sampled ones are. If none was sampled, all are unknown.
  double MissesBy(MissCause cause) const;

  double reads = 0;
  double hits = 0;
  // The rest is scaled up from the sample. By scale: the simulated hits less the real ones, and the
  // variance of its difference to the present scale's.
  std::array<double, kScaleCount> gains{};
  std::array<double, kScaleCount> variances{};
  std::array<double, kMissCauseNames.size()> causes{};
};

struct CurvePoint {
  double hit_ratio = 0;
  double error = 1;  // in 19 of 20 cases the truth is no further away
};
CurvePoint PointOf(const CurveTally& tally, size_t scale);

}  // namespace torc
