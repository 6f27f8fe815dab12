#include "base/key_slot.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "base/bytes.h"
#include "base/crc.h"

namespace torc {
namespace {

constinit std::span<const std::string> key_tags;

// Whether the key has an opening brace. With several shards every request asks, so eight bytes are
// looked at together.
[[gnu::always_inline]] inline bool HasBrace(std::string_view key) {
  if (key.size() < 8) return key.find('{') != std::string_view::npos;
  constexpr uint64_t kOnes = 0x0101010101010101ULL;
  const auto braces = [](const char* at) {
    const uint64_t differences = LoadLe<uint64_t>(at) ^ (kOnes * '{');
    return (differences - kOnes) & ~differences;  // the highest bit of a byte that does not differ
  };
  const char* const last = key.data() + key.size() - 8;
  uint64_t found = braces(key.data()) | braces(last);
  for (const char* at = key.data() + 8; at < last; at += 8) found |= braces(at);
  return (found & (kOnes << 7)) != 0;
}

// The bytes at the key's start that the pattern matches; 0: it does not.
size_t MatchedBytes(std::string_view pattern, std::string_view key) {
  size_t at = 0;
  for (const char wanted : pattern) {
    if (wanted == '*') {
      at = std::min(key.find(':', at), key.size());
    } else if (at == key.size() || key[at++] != wanted) {
      return 0;
    }
  }
  return at;
}

}  // namespace

void UseKeyTags(std::span<const std::string> patterns) {
  key_tags = patterns;
}

[[gnu::noinline]] std::string_view HashedPart(std::string_view key) {
  if (const size_t open = key.find('{'); open != std::string_view::npos) {
    const size_t close = key.find('}', open + 1);
    // No end, or nothing between the braces: that is no tag.
    if (close != std::string_view::npos && close != open + 1)
      return key.substr(open + 1, close - open - 1);
  }
  for (const std::string& pattern : key_tags) {
    if (const size_t bytes = MatchedBytes(pattern, key); bytes != 0) return key.substr(0, bytes);
  }
  return key;
}

[[gnu::noinline]] Slot KeySlot(std::string_view key) {
  const std::string_view hashed = HasBrace(key) || !key_tags.empty() ? HashedPart(key) : key;
  return Slot(static_cast<uint16_t>(Crc16(hashed) & (kSlotCount - 1)));
}

}  // namespace torc
