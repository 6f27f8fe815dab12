#pragma once

// Values that look alike, as those of a cache do: each is too short to compress well by itself.

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "base/rng.h"

namespace torc {

inline std::string RandomLetters(Rng& rng, size_t count) {
  std::string letters;
  while (letters.size() < count) letters.push_back(static_cast<char>('a' + rng.Below(26)));
  return letters;
}

// Rows of one `kind` have the same names of fields, and take their values from the same few words.
inline std::string SampleRow(uint64_t kind, uint64_t number, size_t field_count = 24) {
  constexpr size_t kChoices = 4;
  thread_local std::map<uint64_t, std::vector<std::string>> fields_of_kinds;
  std::vector<std::string>& fields = fields_of_kinds[kind];
  while (fields.size() < field_count * kChoices) {
    Rng rng(kind * 1'000'000 + fields.size());
    const std::string name = ",\"" + RandomLetters(rng, 14) + "\":\"";
    for (size_t i = 0; i < kChoices; ++i) fields.push_back(name + RandomLetters(rng, 14) + "\"");
  }
  Rng rng(number * 1000 + kind);
  std::string row = "{\"id\":" + std::to_string(number);
  for (size_t i = 0; i < field_count; ++i) row += fields[i * kChoices + rng.Below(kChoices)];
  return row + "}";
}

inline std::string SampleNoise(uint64_t number, size_t size_bytes) {
  Rng rng(number);
  std::string noise;
  while (noise.size() < size_bytes) noise.push_back(static_cast<char>(rng.Below(256)));
  return noise;
}

}  // namespace torc
