#include "types/search/vectors/vector_space.h"

#include "base/check.h"

namespace torc {
namespace {

template <class Float>
void NormalizeVector(char* record, size_t count) {
  const auto element = [&](size_t i) {
    Float value;
    std::memcpy(&value, record + i * sizeof(Float), sizeof(Float));
    return double{value};
  };
  // Dividing by the largest element first keeps the squares within range.
  double largest = 0;
  for (size_t i = 0; i < count; ++i) largest = std::max(largest, std::abs(element(i)));
  if (largest < std::numeric_limits<double>::min()) return;
  const double shrink = 1 / largest;
  double squares = 0;
  for (size_t i = 0; i < count; ++i) squares += (element(i) * shrink) * (element(i) * shrink);
  const double scale = 1 / std::sqrt(squares);
  for (size_t i = 0; i < count; ++i) {
    const auto value = static_cast<Float>(element(i) * shrink * scale);
    std::memcpy(record + i * sizeof(Float), &value, sizeof(Float));
  }
}

}  // namespace

VectorSpace::VectorSpace(const VectorOptions& options)
    : options_(options),
      padded_count_((options.dimensions + kKernelElements - 1) / kKernelElements * kKernelElements),
      padded_bytes_(padded_count_ * options.element_bytes()),
      is_product_(options.metric == VectorOptions::Metric::kInnerProduct ||
                  options.metric == VectorOptions::Metric::kCosine),
      scaled_(options.metric == VectorOptions::Metric::kCosine && options.element_bytes() < 4) {
  TORC_CHECK(options.dimensions > 0, "a vector has elements");
  TORC_CHECK(options.dimensions <= VectorOptions::kSetDimensionsMax, "dimensions within the limit");
  const DistanceKernels kernels = KernelsFor(options.element, BestVectorInstructions());
  kernel_ = is_product_ ? kernels.product : kernels.squared_distance;
  if (options.metric == VectorOptions::Metric::kHamming) {
    kernel_ = HammingKernelFor(BestVectorInstructions());
  }
}

void VectorSpace::PrepareScaled(std::string_view bytes, double scale, char* record) const {
  TORC_CHECK(bytes.size() == options_.vector_bytes(), "a vector of the field's length");
  std::memcpy(record, bytes.data(), bytes.size());
  std::memset(record + bytes.size(), 0, record_bytes() - bytes.size());
  if (scaled_) std::memcpy(record + padded_bytes_, &scale, sizeof(scale));
}

void VectorSpace::Prepare(std::string_view bytes, char* record) const {
  PrepareScaled(bytes, 0, record);
  if (options_.metric != VectorOptions::Metric::kCosine) return;
  if (scaled_) {
    const double squares = kernel_(record, record, padded_count_);
    const double scale = squares > 0 ? 1 / std::sqrt(squares) : 0;
    std::memcpy(record + padded_bytes_, &scale, sizeof(scale));
  } else if (options_.element == VectorOptions::Element::kFloat32) {
    NormalizeVector<float>(record, options_.dimensions);
  } else {
    NormalizeVector<double>(record, options_.dimensions);
  }
}

}  // namespace torc
