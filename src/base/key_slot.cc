#include "base/key_slot.h"

#include <cstddef>
#include <cstdint>

#include "base/bytes.h"
#include "base/crc.h"

namespace torc {
namespace {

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

// The tag of a key that has an opening brace; without one, all of the key.
[[gnu::noinline]] std::string_view TagOf(std::string_view key) {
  const size_t open = key.find('{');
  const size_t close = key.find('}', open + 1);
  // No end, or nothing between the braces: the whole key counts.
  if (close == std::string_view::npos || close == open + 1) return key;
  return key.substr(open + 1, close - open - 1);
}

}  // namespace

std::string_view HashedPart(std::string_view key) {
  return HasBrace(key) ? TagOf(key) : key;
}

[[gnu::noinline]] Slot KeySlot(std::string_view key) {
  const std::string_view hashed = HasBrace(key) ? TagOf(key) : key;
  return Slot(static_cast<uint16_t>(Crc16(hashed) & (kSlotCount - 1)));
}

}  // namespace torc
