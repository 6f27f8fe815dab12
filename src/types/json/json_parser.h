#pragma once

// Text to JsonValue (RFC 8259). Integers beyond 64 bits become floating-point numbers. Of members
// with one name the last gives the value and the first the position.

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/pace.h"
#include "types/json/json_value.h"

namespace torc {

// What the numbers of arrays that hold only numbers are rounded to (JSON.SET's FPHA).
enum class JsonFloats : uint8_t { kAsGiven, kFp16, kBf16, kFp32, kFp64 };

inline constexpr std::string_view kJsonTooDeep = "ERR a JSON document may have 128 levels at most";
inline constexpr std::string_view kJsonTooLarge = "ERR a JSON document may take 512 MB at most";

struct ParsedJson {
  JsonValue value = {};    // holds nothing after an error
  size_t depth = 0;        // 0 for a scalar
  std::string error = {};  // a reply's text, with its code word
};

ParsedJson ParseJson(std::string_view text, Pace& pace, JsonFloats floats = JsonFloats::kAsGiven);
inline ParsedJson ParseJson(std::string_view text) {
  SteadyPace steady;
  return ParseJson(text, steady);
}

}  // namespace torc
