// A pattern, a line break and a text: GlobMatch agrees with a model that first turns the pattern
// into sets of bytes, and then follows all ways through the text at once.
#include <algorithm>
#include <bitset>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/check.h"
#include "base/glob.h"
#include "base/text.h"

namespace torc {
namespace {

using ByteSet = std::bitset<256>;

uint8_t TakeByte(std::string_view* text) {
  const auto byte = static_cast<uint8_t>(text->front());
  text->remove_prefix(1);
  return byte;
}

// `rest` begins after the '['. A class that is never closed ends with the pattern.
ByteSet TakeClass(std::string_view* rest) {
  const bool negated = rest->starts_with('^');
  if (negated) TakeByte(rest);
  ByteSet bytes;
  while (!rest->empty()) {
    const uint8_t first = TakeByte(rest);
    if (first == ']') break;
    if (first == '\\' && !rest->empty()) {
      bytes.set(TakeByte(rest));
    } else if (rest->size() >= 2 && rest->starts_with('-')) {
      TakeByte(rest);
      const uint8_t last = TakeByte(rest);
      for (size_t i = std::min(first, last); i <= std::max(first, last); ++i) bytes.set(i);
    } else {
      bytes.set(first);
    }
  }
  return negated ? ~bytes : bytes;
}

bool ModelMatches(std::string_view pattern, std::string_view text) {
  if (text.empty()) return pattern.empty();  // as in Redis, not even "*" matches it
  // By length: whether the pattern so far matches that much of the text.
  std::vector<bool> reached(text.size() + 1);
  reached[0] = true;
  while (!pattern.empty()) {
    const uint8_t first = TakeByte(&pattern);
    if (first == '*') {
      std::fill(std::find(reached.begin(), reached.end(), true), reached.end(), true);
      continue;
    }
    ByteSet bytes;
    if (first == '?') {
      bytes.set();
    } else if (first == '[') {
      bytes = TakeClass(&pattern);
    } else {
      bytes.set(first == '\\' && !pattern.empty() ? TakeByte(&pattern) : first);
    }
    for (size_t i = text.size(); i > 0; --i) {
      reached[i] = reached[i - 1] && bytes[static_cast<uint8_t>(text[i - 1])];
    }
    reached[0] = false;
  }
  return reached.back();
}

void CheckGlob(std::string_view pattern, std::string_view text) {
  TORC_CHECK(GlobMatch(pattern, text) == ModelMatches(pattern, text), "as the model says");
  const bool folded = GlobMatch(pattern, text, GlobCase::kInsensitive);
  // As in Redis, an escaped letter in a class keeps its case.
  if (pattern.find('\\') == std::string_view::npos) {
    TORC_CHECK(folded == ModelMatches(Lowercase(pattern), Lowercase(text)), "also in any case");
  }
  std::string escaped;
  for (const char c : text) escaped += {'\\', c};
  TORC_CHECK(GlobMatch(escaped, text), "an escaped text matches itself");
}

}  // namespace
}  // namespace torc

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size_bytes) {
  const std::string_view bytes(reinterpret_cast<const char*>(data),
                               std::min<size_t>(size_bytes, 256));
  const size_t end = bytes.find('\n');
  // A copy without a terminator, so that a read past the pattern's end is seen.
  const std::vector<char> pattern(bytes.begin(), bytes.begin() + std::min(end, bytes.size()));
  torc::CheckGlob({pattern.data(), pattern.size()}, bytes.substr(end + 1));
  return 0;
}
