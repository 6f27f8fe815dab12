#pragma once

// The numbers of the RDB format: value types, opcodes, length and string encodings. How they fit
// together: persist/RDB_FORMAT.md.

#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <string_view>

namespace torc {

// What Torc writes: the version of Redis 7.0, and where they stand alone, a hash with deadlines of
// fields in that of Redis 7.4, a stream that remembers its producers in that of 8.6, an array in that
// of 8.8. What it reads: 1 to 15 (Redis 8.10), and Valkey's own 80 (9.0) and 81 (9.2).
inline constexpr int kRdbVersionWritten = 10;
inline constexpr int kRdbVersionOfDeadlines = 12;
inline constexpr int kRdbVersionOfProducers = 13;
inline constexpr int kRdbVersionOfArrays = 14;
inline constexpr int kRdbVersionOfTemplates = 15;  // persist/hash_templates.h
inline constexpr int kRdbVersionMin = 1;
inline constexpr int kRdbVersionMax = 15;
inline constexpr int kRdbVersionValkey = 80;
inline constexpr int kRdbVersionValkeyMax = 81;
constexpr bool IsRdbVersionOfValkey(int version) {
  return version >= kRdbVersionValkey && version <= kRdbVersionValkeyMax;
}
constexpr bool IsRdbVersionRead(int version) {
  return version <= kRdbVersionMax || IsRdbVersionOfValkey(version);
}

// How a file begins: REDIS and four digits, or VALKEY and three.
inline constexpr size_t kRdbMagicBytes = 9;
constexpr bool IsRdbBeginning(std::string_view five_bytes) {
  return five_bytes == "REDIS" || five_bytes == "VALKE";
}
constexpr std::string_view RdbVersionDigits(std::string_view magic) {
  return magic.substr(magic.starts_with("VALKEY") ? 6 : 5);
}

// How a value is written. Version 10 knows those up to kStreamListpacks2; files that Torc writes
// have no later one but kArray.
enum class RdbType : uint8_t {
  kString = 0,
  kList = 1,
  kSet = 2,
  kSortedSetText = 3,  // scores as text
  kHash = 4,
  kSortedSet = 5,  // scores as binary doubles
  kModulePreGa = 6,
  kModule = 7,
  kHashZipmap = 9,
  kListZiplist = 10,
  kSetIntset = 11,
  kSortedSetZiplist = 12,
  kHashZiplist = 13,
  kListQuicklist = 14,  // of ziplists
  kStreamListpacks = 15,
  kHashListpack = 16,
  kSortedSetListpack = 17,
  kListQuicklist2 = 18,  // of listpacks and plain nodes
  kStreamListpacks2 = 19,
  kSetListpack = 20,
  kStreamListpacks3 = 21,
  kHashDeadlinesRc = 22,  // with deadlines of fields, as release candidates of 7.4 had them
  kHashListpackDeadlinesRc = 23,
  kHashDeadlines = 24,
  kHashListpackDeadlines = 25,
  kStreamListpacks4 = 26,
  kStreamListpacks5 = 27,
  kArray = 28,
  kHashDeadlinesValkey = 31,  // 22 in Valkey's files; this number is Torc's, and in no file
};
inline constexpr uint8_t kRdbTypeMax = 31;
inline constexpr uint8_t kRdbTypeUnknown = 32;
// The type that a byte means in a file of this version.
constexpr uint8_t RdbTypeIn(int version, uint8_t byte) {
  if (IsRdbVersionOfValkey(version) && byte == 22) {
    return static_cast<uint8_t>(RdbType::kHashDeadlinesValkey);
  }
  const uint8_t last = IsRdbVersionOfValkey(version) ? 21 : 28;
  return byte <= last ? byte : kRdbTypeUnknown;
}

// A set of RDB types as bits: what a data type can load.
using RdbTypeSet = uint32_t;
constexpr RdbTypeSet RdbTypes(std::initializer_list<RdbType> types) {
  RdbTypeSet set = 0;
  for (const RdbType type : types) set |= RdbTypeSet{1} << static_cast<int>(type);
  return set;
}

enum class RdbOpcode : uint8_t {
  kKeyMeta = 243,  // Valkey's is the state of a slot that moves
  kSlotInfo = 244,
  kFunction2 = 245,
  kFunctionPreGa = 246,
  kModuleAux = 247,
  kIdle = 248,
  kFreq = 249,
  kAux = 250,
  kResizeDb = 251,
  kExpiryMs = 252,
  kExpirySeconds = 253,
  kSelectDb = 254,
  kEof = 255,
};

// The first two bits of a length.
inline constexpr uint8_t kRdbLength6Bits = 0;
inline constexpr uint8_t kRdbLength14Bits = 1;
inline constexpr uint8_t kRdbLengthLong = 2;
inline constexpr uint8_t kRdbLengthEncoded = 3;  // a string in one of the encodings below
inline constexpr uint8_t kRdbLength32Bits = 0x80;
inline constexpr uint8_t kRdbLength64Bits = 0x81;
inline constexpr uint8_t kRdbStringInt8 = 0;
inline constexpr uint8_t kRdbStringInt16 = 1;
inline constexpr uint8_t kRdbStringInt32 = 2;
inline constexpr uint8_t kRdbStringLzf = 3;

}  // namespace torc
