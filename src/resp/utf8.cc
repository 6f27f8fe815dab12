#include "resp/utf8.h"

#include <algorithm>
#include <cstdint>

#include "base/text.h"

namespace torc {
namespace {

// Python's splitlines ends a line at U+0085, U+2028 and U+2029 too.
bool IsControlOrSeparator(std::string_view character) {
  const auto first = static_cast<uint8_t>(character[0]);
  if (character.size() == 1) return first < ' ' || first == 0x7f;
  if (first == 0xc2) return static_cast<uint8_t>(character[1]) < 0xa0;
  return character == "\u2028" || character == "\u2029";
}

}  // namespace

size_t Utf8Bytes(std::string_view text) {
  const auto at = [text](size_t i) { return static_cast<uint8_t>(text[i]); };
  if (at(0) < 0x80) return 1;
  const size_t size = at(0) >= 0xf0 ? 4 : at(0) >= 0xe0 ? 3 : 2;
  if (at(0) < 0xc2 || at(0) > 0xf4 || text.size() < size) return 0;
  for (size_t i = 1; i < size; ++i) {
    if ((at(i) & 0xc0) != 0x80) return 0;
  }
  // Longer than need be, half of a UTF-16 pair, beyond the last character.
  const bool wrong = (at(0) == 0xe0 && at(1) < 0xa0) || (at(0) == 0xed && at(1) >= 0xa0) ||
                     (at(0) == 0xf0 && at(1) < 0x90) || (at(0) == 0xf4 && at(1) >= 0x90);
  return wrong ? 0 : size;
}

std::string Utf8Line(std::string_view bytes, std::string_view reserved) {
  std::string line;
  line.reserve(bytes.size());
  while (!bytes.empty()) {
    const size_t size = Utf8Bytes(bytes);
    const std::string_view character = bytes.substr(0, std::max<size_t>(size, 1));
    if (size == 0 || IsControlOrSeparator(character) || reserved.contains(character[0])) {
      for (const char byte : character) line += Format("\\x%02x", static_cast<uint8_t>(byte));
    } else {
      line += character;
    }
    bytes.remove_prefix(character.size());
  }
  return line;
}

}  // namespace torc
