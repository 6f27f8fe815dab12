#pragma once

// A count-min sketch (Cormode and Muthukrishnan 2005): `depth` rows of `width` counters. An item has
// one counter in each row, and its count is the least of them: never too low.
//
//   | CountMinHead | row of u32 | row | …

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

#include "types/sketch/sketch_bytes.h"

namespace torc {

struct CountMinHead {
  uint32_t width = 0;
  uint32_t depth = 0;
  uint64_t total = 0;  // of all increments
};

// Nothing if the sketch would be too large. Both are at least 1.
std::optional<PagedBytes> NewCountMin(uint64_t width, uint64_t depth);
bool IsSoundCountMin(const PagedBytes& bytes);

uint32_t CountMinOf(const PagedBytes& bytes, std::string_view item);
// Returns the new count. A counter that reaches UINT32_MAX stays there.
uint32_t CountMinAdd(SketchEdit* edit, std::string_view item, uint32_t increment);

struct WeightedSketch {
  PagedBytes bytes;
  int64_t weight = 1;
};
// The weighted sum of one or more sketches of the same dimensions. Nothing if a counter cannot hold
// its sum.
std::optional<PagedBytes> SumCountMins(std::span<const WeightedSketch> sources);

}  // namespace torc
