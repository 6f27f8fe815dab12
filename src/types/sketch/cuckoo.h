#pragma once

// A cuckoo filter (Fan et al. 2014) with fingerprints of one byte: an item has two buckets, and can
// be deleted. Where an item finds no room, a further layer is appended, with `growth` times the
// buckets of the last.
//
//   | CuckooHead | buckets of the first layer | of the second | …       0 is a free slot

#include <cstdint>
#include <optional>
#include <string_view>

#include "types/sketch/sketch_bytes.h"

namespace torc {

struct CuckooHead {
  uint64_t item_count = 0;
  uint64_t deleted_count = 0;
  uint64_t bucket_count = 0;  // of the first layer; a power of two
  uint16_t layer_count = 1;
  uint16_t bucket_size = 0;
  uint16_t kicks_max = 0;
  uint16_t growth = 0;  // a power of two; 0: there will be no further layer
};

struct CuckooOptions {
  uint64_t capacity = 1024;  // at least two buckets
  uint16_t bucket_size = 2;
  uint16_t kicks_max = 20;
  uint16_t growth = 1;
};

// Nothing if the filter would be too large.
std::optional<PagedBytes> NewCuckoo(const CuckooOptions& options);
// The size of a filter with this head; nothing if there can be no such filter.
std::optional<uint64_t> CuckooSizeOf(const CuckooHead& head);
bool IsSoundCuckoo(const PagedBytes& bytes);

// How many fingerprints like the item's are in its buckets.
uint64_t CuckooCount(const PagedBytes& bytes, std::string_view item);
// Adds the item, even if it is there. A filter that is full stays as it was.
FilterAdd CuckooAdd(SketchEdit* edit, std::string_view item,
                    uint64_t size_bytes_max = kSketchBytesMax);
// Removes the item once; false if it is not there.
bool CuckooDelete(SketchEdit* edit, std::string_view item);

}  // namespace torc
