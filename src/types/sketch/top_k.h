#pragma once

// The k most frequent items, by HeavyKeeper (Gong et al. 2018). An item has one bucket in each of
// `depth` rows. A bucket counts for one fingerprint; another item wears its count down, with the
// probability decay ^ count, and takes it over at 0. A min-heap holds the k items with the highest
// counts so far.
//
//   | TopKHead | rows of {fingerprint, count} | heap of k {fingerprint, count, text} | texts …
//
// The texts of expelled items stay until they take as much room as the others.

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "types/sketch/sketch_bytes.h"

namespace torc {

struct TopKHead {
  uint32_t k = 0;
  uint32_t width = 8;
  uint32_t depth = 7;
  uint32_t text_end = 0;  // of the room for texts, so much is taken
  double decay = 0.9;
  uint64_t draw_count = 0;  // the state of its random numbers, which all copies share
};
inline constexpr uint32_t kTopKMax = 100'000;

struct TopKItem {
  std::string text;
  uint32_t count = 0;
};

struct TopKIncrement {
  std::string_view item;
  uint32_t count = 1;
};

// Nothing if the sketch would be too large.
std::optional<PagedBytes> NewTopK(const TopKHead& head);
bool IsSoundTopK(const PagedBytes& bytes);
// Whether items of so many bytes in all can be added without passing kSketchBytesMax.
bool TopKHasRoom(const PagedBytes& bytes, uint64_t text_bytes);

// For each item in turn, the one that has left the top k for it, if any. The heap is read once for all.
std::vector<std::optional<std::string>> TopKAdd(SketchEdit* edit,
                                                const std::vector<TopKIncrement>& increments);
std::vector<bool> AreInTopK(const PagedBytes& bytes, std::span<const std::string_view> items);
// An estimate that is seldom too high.
uint32_t TopKCountOf(const PagedBytes& bytes, std::string_view item);
// The most frequent first.
std::vector<TopKItem> TopKItems(const PagedBytes& bytes);

}  // namespace torc
