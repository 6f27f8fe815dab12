#include "node/messages.h"

#include "base/bytes.h"

namespace torc::cluster {
namespace {

constexpr uint8_t kMessage = 1;
constexpr char kAvailable = 2;
constexpr uint8_t kEvictionWanted = 3;

}  // namespace

std::string EncodeMessage(std::string_view channel, std::string_view message) {
  std::string bytes;
  ByteWriter writer(&bytes);
  writer.U8(kMessage);
  writer.Blob(channel);
  writer.Blob(message);
  return bytes;
}

std::optional<std::pair<std::string_view, std::string_view>> DecodeMessage(std::string_view bytes) {
  ByteReader reader(bytes);
  const uint8_t kind = reader.U8();
  const std::string_view channel = reader.Blob(SIZE_MAX);
  const std::string_view message = reader.Blob(SIZE_MAX);
  if (!reader.done() || kind != kMessage) return std::nullopt;
  return std::pair(channel, message);
}

std::string EncodeAvailable(std::string_view message) {
  std::string bytes(1, kAvailable);
  bytes += message;
  return bytes;
}

std::optional<std::string_view> DecodeAvailable(std::string_view bytes) {
  if (bytes.empty() || bytes[0] != kAvailable) return std::nullopt;
  return bytes.substr(1);
}

std::string EncodeEviction(uint64_t wanted_bytes) {
  std::string bytes;
  ByteWriter writer(&bytes);
  writer.U8(kEvictionWanted);
  writer.Varint(wanted_bytes);
  return bytes;
}

std::optional<uint64_t> DecodeEviction(std::string_view bytes) {
  ByteReader reader(bytes);
  if (reader.U8() != kEvictionWanted) return std::nullopt;
  const uint64_t wanted_bytes = reader.Varint();
  return reader.done() ? std::optional(wanted_bytes) : std::nullopt;
}

}  // namespace torc::cluster
