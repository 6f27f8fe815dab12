#pragma once

// VectorCoding: how one set turns the numbers of a command into what it keeps, and back.
//
// A vector is projected (REDUCE), divided by its length and quantized. All of that uses only exactly
// rounded operations in a fixed order, so a replica that runs the same command gets the same bytes.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "types/search/search.h"
#include "types/vector_set/vector_element.h"

namespace torc {

// The numbers are those of RDB files.
enum class Quantization : uint8_t { kNone, kInt8, kBinary };

// What the first VADD decides for good.
struct VectorShape {
  static constexpr uint32_t kDimensionsMax = VectorOptions::kSetDimensionsMax;
  static constexpr uint32_t kLinksMin = 4;
  static constexpr uint32_t kLinksMax = 4096;

  uint32_t dimensions = 0;
  uint32_t input_dimensions = 0;  // before the projection; 0: there is none
  uint32_t links = 16;            // M
  Quantization quantization = Quantization::kInt8;
};

// The weight of an input in an output of the projection. As in Redis, the matrix is the top left of a
// Hadamard matrix, so it need not be stored or sent.
float ProjectionWeight(const VectorShape& shape, uint32_t output, uint32_t input);

class VectorCoding {
 public:
  explicit VectorCoding(const VectorShape& shape);

  const VectorShape& shape() const { return shape_; }
  const VectorSpace& space() const { return space_; }
  VectorOptions graph_options() const;
  // "f32", "int8" or "bin".
  std::string_view quantization_name() const;

  // `values` are as many as the dimensions, or the input dimensions. The result views `*storage`.
  // Nothing if the vector's length is not a finite float.
  std::optional<CodedVector> Encode(std::vector<float> values, std::string* storage) const;
  // The same for a vector that is projected already.
  std::optional<CodedVector> Quantize(std::vector<float> values, std::string* storage) const;
  std::vector<float> Decode(const CodedVector& vector) const;

  // The quantized direction without its padding, which is what VEMB RAW and RDB files have.
  size_t raw_bytes() const;
  CodedVector FromRaw(std::string_view raw, float length, float range, std::string* storage) const;

  // From 0 for opposite vectors to 1 for parallel ones.
  double ScoreOf(double distance) const;

 private:
  VectorShape shape_;
  VectorSpace space_;
};

}  // namespace torc
