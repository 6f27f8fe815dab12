#pragma once

// The parsers of memcached's three protocols. They stop before the value of a storage command, which
// the Translation takes.

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "memcached/translation.h"

namespace torc::memcached {

// Limits of a line, its end included. A client that exceeds one is disconnected.
inline constexpr size_t kLineBytesMax = 8192;
inline constexpr size_t kRetrievalLineBytesMax = size_t{4} << 20;  // get, gets, gat, gats

// The largest length that a text command may state, whether or not such a value is stored.
inline constexpr uint64_t kStatedBytesMax = INT32_MAX - 2;
inline constexpr std::string_view kBadLineReply = "CLIENT_ERROR bad command line format\r\n";

// Each translates the first request of `bytes` and returns its size, or 0 if more must come.
// `searched_bytes` is how far the line is known to have no end; it starts as 0.
size_t TakeTextRequest(std::string_view bytes, size_t* searched_bytes, Translation* out);
size_t TakeBinaryRequest(std::string_view bytes, Translation* out);

// Translates the line of a meta command, without its end. False if `name` is no such command.
bool TranslateMeta(std::string_view name, std::string_view rest, Translation* out);

}  // namespace torc::memcached
