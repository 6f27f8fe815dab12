#include "node/unit_codec.h"

#include <cstring>
#include <utility>

#include "base/bytes.h"
#include "base/text.h"

namespace torc::cluster {
namespace {

constexpr size_t kVarintBytesMax = 10;
// What a unit of unusual size leaves behind is given back.
constexpr size_t kSpareBytesMax = size_t{64} << 10;
constexpr uint8_t kFirstPart = 2;
constexpr uint8_t kNextPart = 3;
constexpr uint8_t kLastPart = 4;

char* WriteVarint(char* to, uint64_t value) {
  for (; value >= 0x80; value >>= 7) *to++ = static_cast<char>(value | 0x80);
  *to++ = static_cast<char>(value);
  return to;
}

}  // namespace

bool IsFlush(std::string_view name) {
  return EqualsIgnoreCase(name, "FLUSHALL") || EqualsIgnoreCase(name, "FLUSHDB");
}

void UnitEncoder::Add(DbIndex db, std::span<const std::string_view> args) {
  size_t bytes_max = 1 + 2 * kVarintBytesMax;
  for (const std::string_view arg : args) bytes_max += kVarintBytesMax + arg.size();
  const size_t from = bytes_.size();
  bytes_.resize(from + bytes_max);
  char* to = bytes_.data() + from;
  if (from == 0) *to++ = static_cast<char>(kUnitFormat);
  to = WriteVarint(to, db.value());
  to = WriteVarint(to, args.size());
  for (const std::string_view arg : args) {
    to = WriteVarint(to, arg.size());
    if (!arg.empty()) std::memcpy(to, arg.data(), arg.size());
    to += arg.size();
  }
  bytes_.resize(static_cast<size_t>(to - bytes_.data()));
}

void UnitEncoder::Clear() {
  bytes_.clear();
  if (bytes_.capacity() > kSpareBytesMax) bytes_ = {};
}

std::vector<SharedBytes> CutUnit(std::string_view unit) {
  std::vector<SharedBytes> payloads;
  std::string part;
  for (size_t from = 0; from < unit.size(); from += kUnitPartBytes) {
    const bool is_last = from + kUnitPartBytes >= unit.size();
    part.assign(1, static_cast<char>(from == 0 ? kFirstPart : is_last ? kLastPart : kNextPart));
    part.append(unit.substr(from, kUnitPartBytes));
    payloads.emplace_back(part);
  }
  return payloads;
}

bool HasMoreParts(std::string_view payload) {
  return !payload.empty() && (payload[0] == kFirstPart || payload[0] == kNextPart);
}

bool IsLaterPart(std::string_view payload) {
  return !payload.empty() && (payload[0] == kNextPart || payload[0] == kLastPart);
}

std::optional<std::string_view> UnitAssembly::Add(std::string_view payload) {
  if (std::exchange(done_, false)) Clear();
  const bool goes_on = IsLaterPart(payload);
  if (!goes_on) Clear();
  if (!goes_on && !HasMoreParts(payload)) return payload;
  parts_.append(payload.substr(1));
  done_ = payload[0] == kLastPart;
  return done_ ? std::optional<std::string_view>(parts_) : std::nullopt;
}

bool UnitView::Decode(std::string_view payload) {
  effects.clear();
  args.clear();
  ByteReader reader(payload);
  if (reader.U8() != kUnitFormat) return false;
  while (reader.ok() && reader.remaining() > 0) {
    const uint64_t db = reader.Varint();
    const uint64_t count = reader.Varint();
    // Each argument takes a byte at least.
    if (db > UINT32_MAX || count == 0 || count > reader.remaining()) return false;
    effects.push_back(
        {DbIndex(static_cast<uint32_t>(db)), args.size(), static_cast<size_t>(count)});
    for (uint64_t i = 0; i < count && reader.ok(); ++i) args.push_back(reader.Blob(SIZE_MAX));
  }
  return reader.ok() && !effects.empty();
}

}  // namespace torc::cluster
