#pragma once

// The words and numbers of memcached's text protocol, and the flags of its meta commands. The MC.*
// commands (types/item) take the same flags as their options, whichever protocol a client speaks.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

namespace torc::memcached {

inline constexpr size_t kKeyBytesMax = 250;

// Removes the next blank-separated word from `rest` and returns it; empty at the end.
inline std::string_view TakeWord(std::string_view* rest) {
  const char* from = rest->data();
  const char* const end = from + rest->size();
  while (from != end && *from == ' ') ++from;
  const char* to = from;
  while (to != end && *to != ' ') ++to;
  *rest = {to, static_cast<size_t>(end - to)};
  return {from, static_cast<size_t>(to - from)};
}

// An unsigned decimal number of at most `max`. Leading zeros and a plus sign are allowed.
std::optional<uint64_t> ParseNumber(std::string_view word, uint64_t max = UINT64_MAX);
// An expiration time of at most 32 bits and a sign. 0 is never, a negative one has passed, up to 30
// days it counts from now, and beyond that it is a Unix time.
std::optional<int64_t> ParseExptime(std::string_view word);
// The same for the unsigned field of the binary protocol.
int64_t ExptimeOf(uint32_t seconds);
// Up to 30 days an expiration time counts from now; beyond that it is a Unix time.
constexpr int64_t UnixMsOfExptime(int64_t exptime, int64_t now_ms) {
  constexpr int64_t kRelativeSecondsMax = int64_t{30} * 24 * 3600;
  return exptime * 1000 + (exptime <= kRelativeSecondsMax ? now_ms : 0);
}

// A set of flag letters, a bit for each of 'A' to 'z'.
constexpr uint64_t LetterSet(std::string_view letters) {
  uint64_t set = 0;
  for (const char letter : letters) set |= uint64_t{1} << (letter - 'A');
  return set;
}

inline constexpr uint64_t kMetaLetters = LetterSet("bcfhklqstuvxCDEFIJLMNOPRT");
// The MC.* commands take two more. With w a read may win the right to recache; m limits the size of
// the value after an append.
inline constexpr uint64_t kCommandLetters = kMetaLetters | LetterSet("wm");

struct MetaFlags {
  bool Has(char letter) const { return (letters >> (letter - 'A') & 1) != 0; }

  uint64_t letters = 0;
  int64_t exptime = 0;                    // T
  int64_t vivify_exptime = 0;             // N, or a T that follows it
  int64_t recache_exptime = 0;            // R
  uint64_t cas = 0;                       // C
  uint64_t new_cas = 0;                   // E
  uint64_t delta = 1;                     // D
  uint64_t initial = 0;                   // J
  uint64_t value_bytes_max = UINT64_MAX;  // m
  uint32_t client_flags = 0;              // F
  char mode = 0;                          // M
  bool wants_old_ttl = false;             // t comes before T
};

// Returns what is wrong with the flags, in memcached's words; empty if nothing is.
std::string_view ParseMetaFlags(std::string_view text, uint64_t known_letters, MetaFlags* flags);

// Whether the mode is one of ms, or of ma.
bool IsStoreMode(char mode);
bool IsArithmeticMode(char mode);
inline bool IsDecrement(char mode) {
  return mode == 'D' || mode == '-';
}

}  // namespace torc::memcached
