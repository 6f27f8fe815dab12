#include "store/workload/hit_curve.h"

#include <algorithm>
#include <cmath>
#include <numeric>

namespace torc {

void CurveTally::Add(const CurveTally& other) {
  reads += other.reads;
  hits += other.hits;
  for (size_t i = 0; i < kScaleCount; ++i) {
    gains[i] += other.gains[i];
    variances[i] += other.variances[i];
  }
  for (size_t i = 0; i < causes.size(); ++i) causes[i] += other.causes[i];
}

double CurveTally::MissesBy(MissCause cause) const {
  const double all = std::accumulate(causes.begin(), causes.end(), 0.0);
  if (all <= 0) return cause == MissCause::kUnknown ? misses() : 0;
  return misses() * causes[static_cast<size_t>(cause)] / all;
}

CurvePoint PointOf(const CurveTally& tally, size_t scale) {
  // The simulated policies are simpler than the real ones.
  constexpr double kModelError = 0.1;
  if (tally.reads <= 0) return {};
  double gain = tally.gains[scale] - tally.gains[kPresentScale];
  // The largest cache evicts least, so there the simulation errs least: the curve is stretched to end there.
  const double whole_gain = tally.gains.back() - tally.gains[kPresentScale];
  if (scale > kPresentScale && whole_gain > 0)
    gain *= std::clamp(tally.gains.back() / whole_gain, 0.0, 2.0);
  const double deviation = std::sqrt(tally.variances[scale] + tally.reads / 4);
  // A larger cache might have had these keys.
  const double unknown = scale > kPresentScale ? tally.MissesBy(MissCause::kUnknown) : 0;
  return {std::clamp((tally.hits + gain) / tally.reads, 0.0, 1.0),
          std::min((2 * deviation + kModelError * std::abs(gain) + unknown) / tally.reads, 1.0)};
}

}  // namespace torc
