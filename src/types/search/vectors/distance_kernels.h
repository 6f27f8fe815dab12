#pragma once

// The inner loops of vector search, for each element type and instruction set. The instruction set
// is chosen at run time, so one binary runs on every processor of its architecture.

#include <cstddef>
#include <cstdint>

#include "types/search/vectors/vector_options.h"

namespace torc {

// Vectors are padded with zeros to a multiple of this many elements, so no loop has a scalar tail.
inline constexpr size_t kKernelElements = 16;

// `count` elements at each address, which need not be aligned. Integers are summed exactly, FLOAT64
// in double precision and the rest in single precision.
using DistanceKernel = double (*)(const char* a, const char* b, size_t count);

struct DistanceKernels {
  DistanceKernel squared_distance;
  DistanceKernel product;
};

// Each includes those before it.
enum class VectorInstructions : uint8_t { kPortable, kAvx2, kAvx512 };

VectorInstructions BestVectorInstructions();
DistanceKernels KernelsFor(VectorOptions::Element element, VectorInstructions instructions);
// The number of bits that differ; its elements are bytes.
DistanceKernel HammingKernelFor(VectorInstructions instructions);

}  // namespace torc
