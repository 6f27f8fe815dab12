#pragma once

// What FT.CREATE says of a vector field, or VADD of a vector set.

#include <cstddef>
#include <cstdint>

namespace torc {

struct VectorOptions {
  enum class Algorithm : uint8_t { kFlat, kHnsw };
  enum class Element : uint8_t { kFloat32, kFloat64, kFloat16, kBfloat16, kInt8, kUint8 };
  // kHamming counts the bits that differ between elements of kUint8. Only vector sets have it.
  enum class Metric : uint8_t { kL2, kInnerProduct, kCosine, kHamming };
  static constexpr uint32_t kDimensionsMax = 32768;
  static constexpr uint32_t kSetDimensionsMax = 65536;

  size_t element_bytes() const {
    constexpr size_t kBytes[] = {4, 8, 2, 2, 1, 1};
    return kBytes[static_cast<size_t>(element)];
  }
  size_t vector_bytes() const { return dimensions * element_bytes(); }

  Algorithm algorithm = Algorithm::kFlat;
  Element element = Element::kFloat32;
  Metric metric = Metric::kL2;
  uint32_t dimensions = 0;
  uint32_t links = 16;  // M
  uint32_t ef_construction = 200;
  uint32_t ef_runtime = 10;
  double epsilon = 0.01;
  // If set, the index copies no vectors: it is given records (vector_space.h) that lie elsewhere, and
  // calls this when it is done with one. A vector's document is its handle then.
  void (*release_record)(const char* record) = nullptr;
};

}  // namespace torc
