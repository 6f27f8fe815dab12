#pragma once

// ItemName: key, type and field in one string, so that a table sorted by it has a key's items side by
// side. It is what logs and frames carry, too.
//
//   | database × 2^17 + key bytes, big-endian | key … | kind | field … |
//                        4                                1

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace torc::available {

enum class Kind : uint8_t {
  kString,  // the field is empty
  kHash,
  kSet,
  kZset,      // the value is the score
  kDeadline,  // the field is empty; the value says when hashes, sets and sorted sets of that key end
};
inline constexpr size_t kKinds = 5;

inline constexpr size_t kNameFixedBytes = 5;
inline constexpr size_t kNameBytesMax = size_t{64} << 10;  // of key and field together

struct KeyName {
  std::string_view text;
  uint32_t db = 0;
};

// What the key's names of that kind begin with.
std::string NamePrefix(KeyName key, Kind kind);
std::string MakeName(KeyName key, Kind kind, std::string_view field);
// The same, in the place of what `out` has.
std::string_view WriteName(KeyName key, Kind kind, std::string_view field, std::string* out);

struct NameParts {
  KeyName key;
  Kind kind;
  std::string_view field;
};
// Of a name that was checked; views into it.
NameParts PartsOf(std::string_view name);
// Nothing if it is no name.
std::optional<NameParts> ParseName(std::string_view name);

}  // namespace torc::available
