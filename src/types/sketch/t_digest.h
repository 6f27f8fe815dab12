#pragma once

// A merging t-digest (Dunning and Ertl 2019): a distribution as centroids, each the mean and the
// number of neighbouring observations. Centroids are small near both ends, so extreme quantiles are
// accurate; the least and the greatest observation are exact.
//
//   | TDigestHead | merged centroids, in order | observations that are not merged yet
//
// Reading merges a copy and changes nothing, so a replica that nobody reads stays equal.

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "types/sketch/sketch_bytes.h"

namespace torc {

struct TDigestHead {
  uint64_t compression = 100;
  uint32_t merged_count = 0;
  uint32_t unmerged_count = 0;  // each weighs 1
  uint64_t merged_weight = 0;
  uint64_t merge_count = 0;

  uint64_t observations() const { return merged_weight + unmerged_count; }
  // With so many centroids in all, the next observation is preceded by a merge.
  uint64_t capacity() const { return 6 * compression + 10; }
};
inline constexpr uint64_t kTDigestCompressionMax = 100'000;
// Up to here a double holds every rank and every half of one.
inline constexpr uint64_t kTDigestObservationsMax = uint64_t{1} << 52;

struct Centroid {
  double mean = 0;
  uint64_t weight = 0;
};

PagedBytes NewTDigest(uint64_t compression);
bool IsSoundTDigest(const PagedBytes& bytes);
// The values are finite, and with them there are at most kTDigestObservationsMax.
void TDigestAdd(SketchEdit* edit, std::span<const double> values);
// One digest of the observations of all. Nothing if they are too many.
std::optional<PagedBytes> MergeTDigests(std::span<const PagedBytes> sources, uint64_t compression);

// Estimates from a digest. All but count() need at least one observation.
class Distribution {
 public:
  explicit Distribution(const PagedBytes& digest);

  uint64_t count() const { return before_.back(); }
  double min() const { return centroids_.front().mean; }
  double max() const { return centroids_.back().mean; }
  // The value of the observation that has `rank` others below it; rank < count().
  double ValueAt(uint64_t rank) const;
  // The number of observations below the value, and half of those that equal it.
  double WeightBelow(double value) const;
  // The mean of the observations with ranks in [from, to), which is not empty.
  double MeanOf(uint64_t from, uint64_t to) const;

 private:
  // Where the middle of a centroid lies among all observations.
  double MiddleOf(size_t index) const;

  std::vector<Centroid> centroids_;
  std::vector<uint64_t> before_;  // the weight before each centroid, and at last of all
};

}  // namespace torc
