#pragma once

#include <string_view>

namespace torc {

enum class GlobCase { kSensitive, kInsensitive };

// Redis's glob: '*' any run, '?' one byte, [a-z], [^…], and '\' takes the next byte literally.
// Bounded: the work is at most pattern × text, however many stars the pattern has.
bool GlobMatch(std::string_view pattern, std::string_view text,
               GlobCase letter_case = GlobCase::kSensitive);

// What every text begins with that matches the pattern, case-sensitively; at most 64 bytes of it.
inline std::string_view GlobPrefix(std::string_view pattern) {
  pattern = pattern.substr(0, 64);
  return pattern.substr(0, pattern.find_first_of("*?[\\"));
}

}  // namespace torc
