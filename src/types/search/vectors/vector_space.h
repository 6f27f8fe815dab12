#pragma once

// VectorSpace: the form in which a field's vectors are kept, and the distance between two of them.
//
//     | elements | zeros up to a multiple of 16 elements | scale (16 bytes) |
//
// For the cosine, FLOAT32 and FLOAT64 vectors are normalized. The narrow types would lose precision
// that way, so they keep their elements, and they alone have a scale: 1 / length, as a double.

#include <algorithm>
#include <cmath>
#include <cstring>
#include <limits>
#include <string_view>

#include "types/search/vectors/distance_kernels.h"
#include "types/search/vectors/vector_options.h"

namespace torc {

class VectorSpace {
 public:
  explicit VectorSpace(const VectorOptions& options);

  size_t record_bytes() const { return padded_bytes_ + (scaled_ ? kScaleBytes : 0); }
  // What a distance costs, in the units of Pace.
  uint64_t distance_units() const { return 2 + padded_bytes_ / 128; }

  // `bytes` has the field's length, `record` has record_bytes().
  void Prepare(std::string_view bytes, char* record) const;
  // The same for elements that have the length 1 once they are multiplied by `scale`.
  void PrepareScaled(std::string_view bytes, double scale, char* record) const;

  // Infinite where it would be NaN, so that distances can be sorted.
  double Distance(const char* a, const char* b) const {
    double distance = kernel_(a, b, padded_count_);
    if (is_product_) {
      distance = 1 - (scaled_ ? distance * ScaleOf(a) * ScaleOf(b) : distance);
      if (options_.metric == VectorOptions::Metric::kCosine)
        distance = std::clamp(distance, 0., 2.);
    }
    return std::isnan(distance) ? std::numeric_limits<double>::infinity() : distance;
  }

 private:
  static constexpr size_t kScaleBytes = 16;

  double ScaleOf(const char* record) const {
    double scale;
    std::memcpy(&scale, record + padded_bytes_, sizeof(scale));
    return scale;
  }

  VectorOptions options_;
  size_t padded_count_;
  size_t padded_bytes_;
  bool is_product_;
  bool scaled_;
  DistanceKernel kernel_;
};

}  // namespace torc
