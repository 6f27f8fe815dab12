// The replies of the binary protocol.

#include <array>

#include "base/bytes.h"
#include "memcached/binary_format.h"
#include "memcached/meta_flags.h"
#include "memcached/replies.h"
#include "memcached/stats.h"
#include "memcached/translation.h"

namespace torc::memcached {
namespace {

struct Packet {
  uint16_t status = kSuccess;
  uint64_t cas = 0;
  std::string_view extras = {};
  std::string_view key = {};
  std::string_view value = {};
};

void WritePacket(const Awaited& request, const Packet& packet, Buffer* out) {
  const size_t body_bytes = packet.extras.size() + packet.key.size() + packet.value.size();
  char* const header = out->Reserve(kBinaryHeaderBytes + body_bytes);
  StoreLe(header, kReplyMagic);
  StoreLe(header + 1, request.opcode);
  StoreLe(header + 2, __builtin_bswap16(static_cast<uint16_t>(packet.key.size())));
  StoreLe(header + 4, static_cast<uint8_t>(packet.extras.size()));
  StoreLe(header + 5, uint8_t{0});
  StoreLe(header + 6, __builtin_bswap16(packet.status));
  StoreLe(header + 8, __builtin_bswap32(static_cast<uint32_t>(body_bytes)));
  StoreLe(header + 12, request.opaque);
  StoreLe(header + 16, __builtin_bswap64(packet.cas));
  PutBytes(PutBytes(PutBytes(header + kBinaryHeaderBytes, packet.extras), packet.key),
           packet.value);
  out->Commit(kBinaryHeaderBytes + body_bytes);
}

Packet FailureOf(BinaryStatus status) {
  return {.status = status, .value = MessageOf(status)};
}

Packet FailureOf(const Awaited& request, const ItemReply& reply) {
  const Opcode opcode = LoudOpcode(request.opcode);
  switch (reply.outcome) {
    case ItemReply::Outcome::kMissing:
      return FailureOf(kKeyNotFound);
    case ItemReply::Outcome::kExists:
      return FailureOf(kKeyExists);
    case ItemReply::Outcome::kNonNumeric:
      return FailureOf(kNonNumericValue);
    case ItemReply::Outcome::kNotStored:
      if (opcode == Opcode::kAdd) return FailureOf(kKeyExists);
      return FailureOf(opcode == Opcode::kReplace ? kKeyNotFound : kItemNotStored);
    default:
      break;
  }
  const std::string_view code = reply.text.substr(0, reply.text.find(' '));
  if (code == "OOM") return FailureOf(kOutOfMemory);
  if (code == "NOAUTH" || code == "WRONGPASS") return FailureOf(kAuthFailure);
  return {.status = code == "NOPERM" ? kAuthFailure : kInternalError, .value = reply.text};
}

// `key` is empty unless the opcode returns it.
void WriteBinaryItem(const Awaited& request, std::string_view key, const ItemReply& reply,
                     Buffer* out) {
  if (reply.outcome == ItemReply::Outcome::kMissing) {
    if (request.Has(kQuiet)) return;
    return WritePacket(
        request, key.empty() ? FailureOf(kKeyNotFound) : Packet{.status = kKeyNotFound, .key = key},
        out);
  }
  if (reply.outcome != ItemReply::Outcome::kDone) {
    return WritePacket(request, FailureOf(request, reply), out);
  }
  std::array<char, sizeof(uint32_t)> flags;
  StoreLe(flags.data(), __builtin_bswap32(static_cast<uint32_t>(reply.flags)));
  WritePacket(
      request,
      {.cas = reply.cas, .extras = {flags.data(), flags.size()}, .key = key, .value = reply.text},
      out);
}

}  // namespace

void WriteBinaryReply(const Awaited& request, std::string_view kept, const ItemReply& reply,
                      Buffer* out) {
  const Operation operation = request.operation;
  if (operation <= Operation::kDiscard) {
    if (request.Has(kQuiet) && request.status == kSuccess) return;
    return WritePacket(request, {.status = request.status, .value = kept}, out);
  }
  if (operation <= Operation::kTouch) return WriteBinaryItem(request, kept, reply, out);
  if (reply.outcome != ItemReply::Outcome::kDone) {
    return WritePacket(request, FailureOf(request, reply), out);
  }
  if (request.Has(kQuiet)) return;
  Packet packet = {.cas = reply.cas};
  std::array<char, sizeof(uint64_t)> number;
  if (operation == Operation::kIncrement || operation == Operation::kDecrement) {
    StoreLe(number.data(), __builtin_bswap64(ParseNumber(reply.text).value_or(0)));
    packet.value = {number.data(), number.size()};
  } else if (operation == Operation::kLogin) {
    packet.value = "Authenticated";
  } else if (operation == Operation::kStats) {
    // An empty packet ends them.
    for (const auto& [name, value] : StatsOf(kept, reply.text)) {
      WritePacket(request, {.key = name, .value = value}, out);
    }
  }
  WritePacket(request, packet, out);
}

}  // namespace torc::memcached
