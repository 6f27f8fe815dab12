#pragma once

// A scalable Bloom filter (Almeida et al. 2007): a chain of layers, of which the last takes new items.
// Each layer has `growth` times the capacity of the one before and half of its error rate, so the sum
// of the rates stays below what was asked for. The first has half of that, which costs 15 % more bits
// at a rate of 1 %. Logs and copies replay BF.RESERVE, so these shares cannot change.
//
//   | BloomHead | BloomLayer | bits … | BloomLayer | bits … | …
//
// An item's bits are those that Redis sets, so filters move between the two (persist/RDB_FORMAT.md).

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "types/sketch/sketch_bytes.h"

namespace torc {

struct BloomHead {
  uint64_t item_count = 0;
  uint32_t layer_count = 0;
  uint32_t growth = 0;  // 0: there will be no further layer
};

struct BloomLayer {
  uint64_t capacity = 0;
  uint64_t item_count = 0;
  uint64_t bit_count = 0;  // a multiple of 8
  uint64_t hash_count = 0;
  double error_rate = 0;
  double bits_per_item = 0;
  uint64_t size_bytes() const { return bit_count / 8; }
};

struct PlacedBloomLayer : BloomLayer {
  uint64_t bits_at = 0;  // in the sketch's bytes
};

struct BloomOptions {
  double error_rate = 0.01;
  uint64_t capacity = 100;
  uint32_t growth = 2;
};
// Each layer halves the error rate and so needs one hash more.
inline constexpr uint32_t kBloomHashesMax = 1000;

// Nothing if the filter would be too large.
std::optional<PagedBytes> NewBloom(const BloomOptions& options);
// Appends an empty layer that a file or a client describes. False if no filter can have it.
bool AppendBloomLayer(SketchEdit* edit, const BloomLayer& layer);
bool IsSoundBloom(const PagedBytes& bytes);
std::vector<PlacedBloomLayer> BloomLayersOf(const PagedBytes& bytes);

bool BloomHas(const PagedBytes& bytes, std::string_view item);
FilterAdd BloomAdd(SketchEdit* edit, std::string_view item,
                   uint64_t size_bytes_max = kSketchBytesMax);

// The two fields in which Redis's formats say how a filter hashes and grows.
struct BloomScaling {
  uint64_t options = 0;
  uint64_t growth = 0;
};
BloomScaling ScalingOf(const BloomHead& head);
// A filter without layers yet. Nothing if it hashes in another way.
std::optional<PagedBytes> BeginBloom(uint64_t item_count, const BloomScaling& scaling);

// The first chunk of BF.SCANDUMP, and the empty filter that it describes: nothing if it is malformed.
std::string BloomDescription(const PagedBytes& bytes);
std::optional<PagedBytes> BloomFromDescription(std::string_view description);

}  // namespace torc
