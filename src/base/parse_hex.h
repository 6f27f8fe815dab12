#pragma once

// The inverse of Hex (text.h), for digits in either case.

#include <charconv>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace torc {

inline std::optional<std::string> ParseHexBytes(std::string_view digits) {
  if (digits.size() % 2 != 0) return std::nullopt;
  std::string bytes;
  for (; !digits.empty(); digits.remove_prefix(2)) {
    uint8_t byte = 0;
    const char* const end = digits.data() + 2;
    if (std::from_chars(digits.data(), end, byte, 16).ptr != end) return std::nullopt;
    bytes += static_cast<char>(byte);
  }
  return bytes;
}

}  // namespace torc
