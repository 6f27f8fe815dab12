#pragma once

// What the MC.* commands reply, in RESP2:
//
//   nil        there is no such item
//   a status   OK, or why nothing was changed
//   an array   value or nil, flags, CAS, TTL in seconds or -1, size, idle seconds, state
//
// The array ends after the flags for MC.GET, and after the CAS unless more was asked for.

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace torc::memcached {

inline constexpr std::string_view kExistsStatus = "EXISTS";
inline constexpr std::string_view kNotStoredStatus = "NOT_STORED";
inline constexpr std::string_view kNonNumericStatus = "NON_NUMERIC";

// The bits of the state.
enum ItemState : uint8_t {
  kStateStale = 1,
  kStateWonBefore = 2,  // another client has the right to recache
  kStateWon = 4,        // this client has it
  kStateFetched = 8,
};

struct ItemReply {
  enum class Outcome : uint8_t { kDone, kMissing, kExists, kNotStored, kNonNumeric, kError };

  Outcome outcome = Outcome::kDone;
  bool has_value = false;
  std::string_view text;  // the value, or the error with its code word
  uint64_t flags = 0;
  uint64_t cas = 0;
  int64_t ttl_s = -1;
  uint64_t size_bytes = 0;
  uint64_t idle_s = 0;
  uint64_t state = 0;
};

// Reads the first reply of `bytes`, and returns its size; 0 if it is incomplete. A bulk string by
// itself, such as INFO's, counts as a value.
size_t ReadItemReply(std::string_view bytes, ItemReply* reply);

}  // namespace torc::memcached
