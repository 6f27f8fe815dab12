#pragma once

#include <string>
#include <string_view>

namespace torc {

// A client's word as an error message shows it: in backticks, and cut if it is long.
inline std::string QuotedWord(std::string_view word) {
  constexpr size_t kBytesMax = 64;
  std::string quoted = "`";
  quoted += word.substr(0, kBytesMax);
  quoted += word.size() > kBytesMax ? "...`" : "`";
  return quoted;
}

}  // namespace torc
