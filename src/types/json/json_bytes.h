#pragma once

// How a JSON value lies in memory. An *item* is a tag byte and what follows it:
//
//   00..7f  string of that many bytes             d3 d4   FP16, BF16 (2 bytes)
//   80..bf  integer from 0 to 63                  d5 d6   float (4), double (8)
//   c0..c7  zigzag integer of 1 to 8 bytes        d7      integer from 2^63 up (8)
//   c8..ce  decimal of 1 to 7 bytes:              d8 d9   string with a length of 2, 4 bytes
//           zigzag digits << 4 | decimal places   da db   array, object: size, count (1 byte each)
//   d0..d2  null, false, true                     dc dd   the same with 2 bytes each
//                                                 de      pointer to a node (8)
//
// The items of a container follow its head; a member is two items, its name and its value. A
// floating-point number takes the shortest form that gives back the same double.
//
// A value of up to 8 KB is *packed*: one item without pointers. A larger one is a *node*
// (json_node.h), and so are all containers around it. These bytes never leave the process.

#include <array>
#include <cstddef>
#include <cstdint>

#include "base/bytes.h"

namespace torc {

// kNumber is any number that is not an int64_t.
enum class JsonKind : uint8_t { kNull, kBoolean, kInteger, kNumber, kString, kArray, kObject };

inline constexpr size_t kJsonPackedBytesMax = 8184;
inline constexpr size_t kJsonDepthMax = 128;  // containers within one another
inline constexpr uint64_t kJsonBytesMax = 512'000'000;

struct JsonTag {
  enum : uint8_t {
    kSmallInteger = 0x80,
    kInteger = 0xc0,
    kDecimal = 0xc8,
    kNull = 0xd0,
    kFalse,
    kTrue,
    kFp16,
    kBf16,
    kFloat,
    kDouble,
    kUnsigned,
    kString16,
    kString32,
    kArray8,
    kObject8,
    kArray16,
    kObject16,
    kNode
  };
};

// What readers need of a node.
struct JsonNodeHead {
  uint32_t refs = 1;
  uint32_t count = 0;            // of elements, members, or a string's bytes
  uint64_t packed_bytes = 0;     // of all items below it
  uint64_t allocated_bytes = 0;  // for it and all below it, shared or not
  JsonKind kind = JsonKind::kNull;
};

struct JsonTagFacts {
  JsonKind kind = JsonKind::kNull;
  uint8_t item_bytes = 0;  // 0: the size follows the tag
};

inline constexpr std::array<JsonTagFacts, 256> kJsonTagFacts = [] {
  using enum JsonKind;
  std::array<JsonTagFacts, 256> facts;
  const auto set = [&](size_t tag, JsonKind kind, size_t bytes) {
    facts[tag] = {kind, static_cast<uint8_t>(bytes)};
  };
  for (size_t i = 0; i < 128; ++i) set(i, kString, 1 + i);
  for (size_t i = 0; i < 64; ++i) set(JsonTag::kSmallInteger + i, kInteger, 1);
  for (size_t i = 0; i < 8; ++i) set(JsonTag::kInteger + i, kInteger, 2 + i);
  for (size_t i = 0; i < 7; ++i) set(JsonTag::kDecimal + i, kNumber, 2 + i);
  constexpr JsonTagFacts kFromNull[] = {{kNull, 1},   {kBoolean, 1}, {kBoolean, 1}, {kNumber, 3},
                                        {kNumber, 3}, {kNumber, 5},  {kNumber, 9},  {kNumber, 9},
                                        {kString, 0}, {kString, 0},  {kArray, 0},   {kObject, 0},
                                        {kArray, 0},  {kObject, 0},  {kNull, 9}};
  size_t tag = JsonTag::kNull;
  for (const JsonTagFacts& one : kFromNull) facts[tag++] = one;
  return facts;
}();

inline uint8_t JsonTagOf(const char* item) {
  return static_cast<uint8_t>(*item);
}

// Of a packed container: the bytes before its first item.
inline size_t JsonHeadBytes(const char* item) {
  return JsonTagOf(item) < JsonTag::kArray16 ? 3 : 5;
}

inline size_t JsonItemBytes(const char* item) {
  const uint8_t tag = JsonTagOf(item);
  if (const size_t bytes = kJsonTagFacts[tag].item_bytes; bytes != 0) return bytes;
  if (tag >= JsonTag::kArray16) return size_t{5} + LoadLe<uint16_t>(item + 1);
  if (tag >= JsonTag::kArray8) return size_t{3} + LoadLe<uint8_t>(item + 1);
  if (tag == JsonTag::kString16) return size_t{3} + LoadLe<uint16_t>(item + 1);
  return size_t{5} + LoadLe<uint32_t>(item + 1);
}

inline const char* SkipJsonItems(const char* item, size_t count) {
  for (; count > 0; --count) item += JsonItemBytes(item);
  return item;
}

// A reference-counted run of items, which follow it in the same allocation. A document is a chunk
// of one item.
struct JsonChunk {
  uint32_t refs;
  uint32_t size_bytes : 31;
  uint32_t may_have_nodes : 1;

  char* data() { return reinterpret_cast<char*>(this + 1); }
  const char* data() const { return reinterpret_cast<const char*>(this + 1); }
};

}  // namespace torc
