#include "types/vector_set/vector_coding.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <cstring>
#include <utility>

namespace torc {
namespace {

constexpr float kInt8Steps = 127;

size_t RawBytesOf(const VectorShape& shape) {
  if (shape.quantization == Quantization::kBinary) return (shape.dimensions + size_t{63}) / 64 * 8;
  return shape.dimensions * (shape.quantization == Quantization::kNone ? sizeof(float) : 1);
}

VectorOptions GraphOptionsOf(const VectorShape& shape) {
  VectorOptions options{
      .algorithm = VectorOptions::Algorithm::kHnsw,
      .metric = VectorOptions::Metric::kCosine,
      .dimensions = shape.dimensions,
      .links = shape.links,
      .release_record = [](const char* record) { VectorElement::OfRecord(record)->Release(); }};
  if (shape.quantization == Quantization::kInt8) options.element = VectorOptions::Element::kInt8;
  if (shape.quantization == Quantization::kBinary) {
    options.element = VectorOptions::Element::kUint8;
    options.metric = VectorOptions::Metric::kHamming;
    options.dimensions = static_cast<uint32_t>(RawBytesOf(shape));
  }
  return options;
}

// The columns of the matrix repeat with a period of `width`, so the inputs are folded to that many.
// Then the fast Walsh-Hadamard transform does the rest in O(width log width).
std::vector<float> ProjectVector(const VectorShape& shape, std::span<const float> inputs) {
  const size_t width = std::bit_ceil(shape.dimensions);
  const float weight = ProjectionWeight(shape, 0, 0);
  std::vector<float> sums(width);
  for (size_t i = 0; i < inputs.size(); ++i) sums[i & (width - 1)] += inputs[i] * weight;
  for (size_t half = 1; half < width; half *= 2) {
    for (size_t i = 0; i < width; ++i) {
      if ((i & half) != 0) continue;
      const float difference = sums[i] - sums[i + half];
      sums[i] += sums[i + half];
      sums[i + half] = difference;
    }
  }
  sums.resize(shape.dimensions);
  return sums;
}

// In single precision, as clients see it from Redis, unless the squares are out of that range.
float VectorLength(std::span<const float> values) {
  float squares = 0;
  for (const float value : values) squares += value * value;
  if (std::isnormal(squares)) return std::sqrt(squares);
  double wide_squares = 0;
  for (const double value : values) wide_squares += value * value;
  return wide_squares == 0 ? 1 : static_cast<float>(std::sqrt(wide_squares));
}

}  // namespace

float ProjectionWeight(const VectorShape& shape, uint32_t output, uint32_t input) {
  const float weight = 1 / std::sqrt(static_cast<float>(shape.input_dimensions));
  return std::popcount(output & input) % 2 == 0 ? weight : -weight;
}

VectorCoding::VectorCoding(const VectorShape& shape)
    : shape_(shape), space_(GraphOptionsOf(shape)) {}

VectorOptions VectorCoding::graph_options() const {
  return GraphOptionsOf(shape_);
}

std::string_view VectorCoding::quantization_name() const {
  constexpr std::string_view kNames[] = {"f32", "int8", "bin"};
  return kNames[static_cast<size_t>(shape_.quantization)];
}

size_t VectorCoding::raw_bytes() const {
  return RawBytesOf(shape_);
}

std::optional<CodedVector> VectorCoding::Encode(std::vector<float> values,
                                                std::string* storage) const {
  if (values.size() == shape_.input_dimensions) values = ProjectVector(shape_, values);
  return Quantize(std::move(values), storage);
}

std::optional<CodedVector> VectorCoding::Quantize(std::vector<float> values,
                                                  std::string* storage) const {
  const float length = VectorLength(values);
  if (!std::isfinite(length)) return std::nullopt;
  for (float& value : values) value /= length;

  std::string raw(raw_bytes(), '\0');
  float range = 0;
  if (shape_.quantization == Quantization::kNone) {
    std::memcpy(raw.data(), values.data(), raw.size());
  } else if (shape_.quantization == Quantization::kBinary) {
    for (size_t i = 0; i < values.size(); ++i) {
      if (values[i] > 0) raw[i / 8] = static_cast<char>(raw[i / 8] | 1 << (i % 8));
    }
  } else {
    for (const float value : values) range = std::max(range, std::abs(value));
    const float scale = range == 0 ? 0 : kInt8Steps / range;
    for (size_t i = 0; i < values.size(); ++i) {
      raw[i] = static_cast<char>(static_cast<int>(std::round(values[i] * scale)));
    }
  }
  return FromRaw(raw, length, range, storage);
}

CodedVector VectorCoding::FromRaw(std::string_view raw, float length, float range,
                                  std::string* storage) const {
  storage->resize(space_.record_bytes());
  space_.PrepareScaled(raw, double{range} / kInt8Steps, storage->data());
  return {*storage, length, range};
}

std::vector<float> VectorCoding::Decode(const CodedVector& vector) const {
  std::vector<float> values(shape_.dimensions);
  const char* const raw = vector.record.data();
  for (size_t i = 0; i < values.size(); ++i) {
    if (shape_.quantization == Quantization::kNone) {
      std::memcpy(&values[i], raw + i * sizeof(float), sizeof(float));
      values[i] *= vector.length;
    } else if (shape_.quantization == Quantization::kInt8) {
      const auto steps = static_cast<float>(static_cast<int8_t>(raw[i]));
      values[i] = steps * vector.range / kInt8Steps * vector.length;
    } else {
      values[i] = (raw[i / 8] >> (i % 8) & 1) != 0 ? 1 : -1;
    }
  }
  return values;
}

double VectorCoding::ScoreOf(double distance) const {
  if (shape_.quantization == Quantization::kBinary) distance = 2 * distance / shape_.dimensions;
  return 1 - double{static_cast<float>(std::min(distance, 2.))} / 2;
}

}  // namespace torc
