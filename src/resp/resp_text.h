#pragma once

// RESP outside of a connection's replies: a command for a log or another server, and small replies
// that are kept or sent on as strings.

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "base/buffer.h"

namespace torc {

// As an array of bulk strings.
void AppendRequest(Buffer* out, std::span<const std::string_view> args);

// As ReplyWriter writes them.
std::string EncodedError(std::string_view text);
std::string EncodedInteger(int64_t value);
std::string EncodedArrayHead(size_t count);
std::string EncodedMapHead(size_t pairs);  // RESP3

}  // namespace torc
