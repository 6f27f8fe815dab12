#pragma once
// Families of keys, as patterns like `user:*:cart`, and what is known of each.
//
// A key is a row of words, each with the separator behind it. In a pattern a star stands for a word that
// varies, together with all up to the next strong separator: so a UUID is one star.

#include <array>
#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"

namespace torc {

// All are scaled up from samples.
struct PrefixFigures {
  void Add(const PrefixFigures& other);

  double keys = 0;
  double bytes = 0;
  double expiries = 0;
  double ttl_ms = 0;  // their sum
  double hits = 0;
  double misses = 0;
  // Of the keys of which a KeySample knows whether they were read. Their number is not scaled.
  double followed_keys = 0;
  double followed_bytes = 0;
  double unread_bytes = 0;
  double saved_bytes = 0;  // by packing
};
inline constexpr std::array kPrefixFigures = {
    &PrefixFigures::keys,          &PrefixFigures::bytes,          &PrefixFigures::expiries,
    &PrefixFigures::ttl_ms,        &PrefixFigures::hits,           &PrefixFigures::misses,
    &PrefixFigures::followed_keys, &PrefixFigures::followed_bytes, &PrefixFigures::unread_bytes,
    &PrefixFigures::saved_bytes};

struct PrefixRow {
  DbIndex db{};
  std::string pattern{};
  PrefixFigures figures{};
};

inline constexpr size_t kPatternWordsMax = 8;
inline constexpr size_t kPatternWordBytesMax = 40;
inline constexpr size_t kPatternBytesMax = kPatternWordsMax * kPatternWordBytesMax + 1;

// The first word of a key, or of a pattern that does not begin with a star. Empty if it cannot stand in a
// pattern: it is too long, or has a star or a control character.
std::string_view FirstWordOfKey(std::string_view text);
// What a star at the beginning of `text` stands for, and how it is written.
struct StarredText {
  size_t size;
  std::string_view star;
};
StarredText StarFor(std::string_view text);

// Puts stars for the words that tell single keys or small groups apart, and adds up the rows that become
// equal. Those of several shards or nodes may be among them. The result is sorted by bytes, largest first.
void FoldRows(std::vector<PrefixRow>* rows);
// Keeps those with the largest share of the bytes, misses or hits. The others become `*` of their database.
void KeepLargestRows(size_t count, std::vector<PrefixRow>* rows);

}  // namespace torc
