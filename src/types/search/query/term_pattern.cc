#include <algorithm>
#include <array>
#include <cstring>

#include "types/search/query/query.h"

namespace torc {
namespace {

// Of the character at `at`: its first byte, and the continuation bytes of UTF-8 that follow.
size_t PatternCharacterBytes(std::string_view text, size_t at) {
  size_t length = 1;
  if (static_cast<unsigned char>(text[at]) < 0xc0) return length;
  while (length < 4 && at + length < text.size() && (text[at + length] & 0xc0) == 0x80) ++length;
  return length;
}

// Takes a character and returns its bytes as one number, which is enough to compare it.
uint32_t TakePatternCharacter(std::string_view text, size_t* at) {
  uint32_t packed = 0;
  for (size_t left = PatternCharacterBytes(text, *at); left > 0; --left) {
    packed = packed << 8 | static_cast<unsigned char>(text[(*at)++]);
  }
  return packed;
}

// On a mismatch only the last star takes one more character: earlier ones need not be tried again.
bool MatchesWildcards(std::string_view pattern, std::string_view term) {
  size_t p = 0;
  size_t t = 0;
  size_t after_star = std::string_view::npos;
  size_t star_end = 0;
  while (t < term.size()) {
    const bool more = p < pattern.size();
    const size_t literal = p + 1 < pattern.size() && pattern[p] == '\\' ? p + 1 : p;
    if (more && pattern[p] == '*') {
      after_star = ++p;
      star_end = t;
    } else if (more && pattern[p] == '?') {
      ++p;
      t += PatternCharacterBytes(term, t);
    } else if (more && pattern[literal] == term[t]) {
      p = literal + 1;
      ++t;
    } else if (after_star != std::string_view::npos) {
      p = after_star;
      t = star_end += PatternCharacterBytes(term, star_end);
    } else {
      return false;
    }
  }
  return pattern.find_first_not_of('*', p) == std::string_view::npos;
}

// Levenshtein's distance in characters, one row for each of the term's. It stops at the first row
// without a cell within `distance`, which comes soon after the pattern's length.
bool IsWithinEdits(std::string_view pattern, std::string_view term, size_t distance) {
  if (pattern.size() > TermPattern::kInexactBytesMax) return false;
  std::array<uint32_t, TermPattern::kInexactBytesMax> characters;
  std::array<size_t, TermPattern::kInexactBytesMax + 1> row;
  size_t count = 0;
  for (size_t at = 0; at < pattern.size();)
    characters[count++] = TakePatternCharacter(pattern, &at);
  if (term.size() + distance < count) return false;
  for (size_t i = 0; i <= count; ++i) row[i] = i;
  for (size_t at = 0; at < term.size();) {
    const uint32_t character = TakePatternCharacter(term, &at);
    size_t diagonal = row[0]++;
    size_t least = row[0];
    for (size_t i = 1; i <= count; ++i) {
      const size_t replaced = diagonal + (characters[i - 1] == character ? 0 : 1);
      diagonal = row[i];
      row[i] = std::min(replaced, std::min(row[i], row[i - 1]) + 1);
      least = std::min(least, row[i]);
    }
    if (least > distance) return false;
  }
  return row[count] <= distance;
}

}  // namespace

bool TermPattern::Matches(std::string_view term) const {
  switch (kind) {
    case Kind::kExact:
      return term == text;
    case Kind::kPrefix:
      return term.starts_with(text);
    case Kind::kSuffix:
      return term.ends_with(text);
    case Kind::kInfix:  // memmem takes linear time; find does not
      return !term.empty() && memmem(term.data(), term.size(), text.data(), text.size()) != nullptr;
    case Kind::kWildcard:
      return MatchesWildcards(text, term);
    case Kind::kFuzzy:
      return !term.empty() && IsWithinEdits(text, term, distance);
    case Kind::kShape:
      return AreShapesRelated(term, relation, text);
  }
  return false;
}

std::string_view TermPattern::CommonPrefix() const {
  if (kind == Kind::kExact || kind == Kind::kPrefix) return text;
  if (kind == Kind::kWildcard) return std::string_view(text).substr(0, text.find_first_of("*?\\"));
  return {};
}

}  // namespace torc
