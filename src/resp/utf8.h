#pragma once

// Users' bytes as text for readers that need UTF-8.

#include <cstddef>
#include <string>
#include <string_view>

namespace torc {

// The size of the first character of `text`, which is not empty; 0 if that is not valid UTF-8.
size_t Utf8Bytes(std::string_view text);

// One line of valid UTF-8. Invalid bytes, control characters, Unicode's line separators and the ASCII
// characters in `reserved` are written as \xNN.
std::string Utf8Line(std::string_view bytes, std::string_view reserved = {});

}  // namespace torc
