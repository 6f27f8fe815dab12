#include "base/latency_histogram.h"

#include <algorithm>
#include <cmath>

namespace torc {

uint64_t LatencyHistogram::UpperBound(size_t bucket) {
  constexpr uint64_t kLinear = 1U << kStepBits;
  if (bucket < kLinear) return bucket;
  const size_t shift = bucket / kLinear - 1;
  return ((kLinear + bucket % kLinear + 1) << shift) - 1;
}

[[gnu::noinline]] void LatencyHistogram::Allocate() {
  buckets_ = std::make_unique<uint32_t[]>(kBuckets);
}

uint64_t LatencyHistogram::PercentileNs(double percent) const {
  if (count_ == 0) return 0;
  const double wanted = std::ceil(percent / 100 * static_cast<double>(count_));
  uint64_t seen = 0;
  for (size_t i = 0; i < kBuckets; ++i) {
    seen += buckets_[i];
    if (static_cast<double>(seen) >= std::max(wanted, 1.0)) return UpperBound(i);
  }
  return UpperBound(kBuckets - 1);
}

uint64_t LatencyHistogram::CountUpTo(uint64_t ns) const {
  if (buckets_ == nullptr) return 0;
  uint64_t seen = 0;
  for (size_t i = 0; i < kBuckets && UpperBound(i) <= ns; ++i) seen += buckets_[i];
  // The last bucket has no upper end: beyond it everything counts.
  return ns >= UpperBound(kBuckets - 1) ? count_ : seen;
}

void LatencyHistogram::Merge(const LatencyHistogram& other) {
  if (other.buckets_ == nullptr) return;
  if (buckets_ == nullptr) Allocate();
  for (size_t i = 0; i < kBuckets; ++i) buckets_[i] += other.buckets_[i];
  count_ += other.count_;
}

void LatencyHistogram::RemoveShortest(uint64_t count) {
  for (size_t i = 0; i < kBuckets && count > 0 && count_ > 0; ++i) {
    const auto removed = static_cast<uint32_t>(std::min<uint64_t>(buckets_[i], count));
    buckets_[i] -= removed;
    count_ -= removed;
    count -= removed;
  }
}

void LatencyHistogram::Clear() {
  buckets_.reset();
  count_ = 0;
}

}  // namespace torc
