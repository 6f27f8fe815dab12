#pragma once

// memcached's binary protocol. A request or a reply is a header, extras, a key and a value. Numbers
// are big-endian.
//
//   byte 0  magic      2..3  key size      5     data type             8..11   body size
//   byte 1  opcode     4     extras size   6..7  status, in a reply    12..15  opaque   16..23  CAS

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "base/bytes.h"

namespace torc::memcached {

inline constexpr size_t kBinaryHeaderBytes = 24;
inline constexpr uint8_t kRequestMagic = 0x80;
inline constexpr uint8_t kReplyMagic = 0x81;

// Those that are not quiet.
enum class Opcode : uint8_t {
  kGet = 0x00,
  kSet = 0x01,
  kAdd = 0x02,
  kReplace = 0x03,
  kDelete = 0x04,
  kIncrement = 0x05,
  kDecrement = 0x06,
  kQuit = 0x07,
  kFlush = 0x08,
  kNoop = 0x0a,
  kGetVersion = 0x0b,
  kGetWithKey = 0x0c,
  kAppend = 0x0e,
  kPrepend = 0x0f,
  kStat = 0x10,
  kTouch = 0x1c,
  kGat = 0x1d,
  kSaslList = 0x20,
  kSaslAuth = 0x21,
  kSaslStep = 0x22,
  kGatWithKey = 0x23,
};

// The opcode of which this one is the quiet form, or else itself.
constexpr Opcode LoudOpcode(uint8_t opcode) {
  if (opcode >= 0x11 && opcode <= 0x18) return static_cast<Opcode>(opcode - 0x10);  // set to flush
  switch (opcode) {
    case 0x09:
      return Opcode::kGet;
    case 0x0d:
      return Opcode::kGetWithKey;
    case 0x19:
      return Opcode::kAppend;
    case 0x1a:
      return Opcode::kPrepend;
    case 0x1e:
      return Opcode::kGat;
    case 0x24:
      return Opcode::kGatWithKey;
    default:
      return static_cast<Opcode>(opcode);
  }
}

enum BinaryStatus : uint16_t {
  kSuccess = 0x00,
  kKeyNotFound = 0x01,
  kKeyExists = 0x02,
  kTooLarge = 0x03,
  kInvalidArguments = 0x04,
  kItemNotStored = 0x05,
  kNonNumericValue = 0x06,
  kAuthFailure = 0x20,
  kUnknownCommand = 0x81,
  kOutOfMemory = 0x82,
  kInternalError = 0x84,
};

// The body of a reply with this status, in memcached's words.
constexpr std::string_view MessageOf(BinaryStatus status) {
  switch (status) {
    case kKeyNotFound:
      return "Not found";
    case kKeyExists:
      return "Data exists for key.";
    case kTooLarge:
      return "Too large.";
    case kInvalidArguments:
      return "Invalid arguments";
    case kItemNotStored:
      return "Not stored.";
    case kNonNumericValue:
      return "Non-numeric server-side value for incr or decr";
    case kAuthFailure:
      return "Auth failure.";
    case kUnknownCommand:
      return "Unknown command";
    case kOutOfMemory:
      return "Out of memory";
    default:
      return "";
  }
}

inline uint16_t LoadBe16(const char* from) {
  return __builtin_bswap16(LoadLe<uint16_t>(from));
}
inline uint64_t LoadBe64(const char* from) {
  return __builtin_bswap64(LoadLe<uint64_t>(from));
}

}  // namespace torc::memcached
