#include "base/hash.h"

#include "base/bytes.h"

#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wconversion"
#pragma GCC diagnostic ignored "-Wshadow"
#define XXH_INLINE_ALL
#include <xxhash.h>
#pragma GCC diagnostic pop

namespace torc {

uint64_t HashBytes(std::string_view bytes, uint64_t seed) {
  return XXH3_64bits_withSeed(bytes.data(), bytes.size(), seed);
}

Hash128 HashBytes128(std::initializer_list<std::string_view> parts) {
  XXH3_state_t state;
  XXH3_128bits_reset(&state);
  for (const std::string_view part : parts) {
    XXH3_128bits_update(&state, part.data(), part.size());
  }
  const XXH128_hash_t hash = XXH3_128bits_digest(&state);
  return {hash.low64, hash.high64};
}

uint64_t Murmur64(std::string_view text, uint64_t seed) {
  constexpr uint64_t kMultiplier = 0xc6a4a7935bd1e995ULL;
  constexpr unsigned kMurmurShift = 47;
  uint64_t hash = seed ^ (text.size() * kMultiplier);
  for (; text.size() >= 8; text.remove_prefix(8)) {
    uint64_t word = LoadLe<uint64_t>(text.data()) * kMultiplier;
    word ^= word >> kMurmurShift;
    hash = (hash ^ (word * kMultiplier)) * kMultiplier;
  }
  uint64_t tail = 0;
  for (size_t i = 0; i < text.size(); ++i) tail |= uint64_t{static_cast<uint8_t>(text[i])} << 8 * i;
  if (!text.empty()) hash = (hash ^ tail) * kMultiplier;
  hash = (hash ^ (hash >> kMurmurShift)) * kMultiplier;
  return hash ^ (hash >> kMurmurShift);
}

}  // namespace torc
