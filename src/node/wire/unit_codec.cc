#include "node/wire/unit_codec.h"

#include <array>
#include <cstring>
#include <utility>

#include "base/bytes.h"
#include "base/text.h"

namespace torc::cluster {
namespace {

// Buffer capacity above this, left by an unusually large unit, is released.
constexpr size_t kSpareBytesMax = size_t{64} << 10;
constexpr uint8_t kFirstPart = 2;
constexpr uint8_t kNextPart = 3;
constexpr uint8_t kLastPart = 4;
// Starts like a request, and is as long as a value's header.
constexpr std::string_view kAssemblyHead = "*               ";

// Predicts a unit's size from its first part, assuming that the unit ends soon after the argument
// that is cut there. That holds for a unit with a large value, which is then copied only once.
size_t ForetoldBytes(std::string_view first_part) {
  constexpr size_t kRestBytes = 256;
  constexpr uint64_t kArgumentBytesMax = uint64_t{4} << 30;
  ByteReader reader(first_part);
  reader.U8();
  while (reader.ok() && !reader.done()) {
    reader.Varint();
    for (uint64_t left = reader.Varint(); left > 0 && reader.ok(); --left) {
      const uint64_t size_bytes = reader.Varint();
      if (size_bytes > kArgumentBytesMax) return 0;
      if (size_bytes > reader.remaining()) {
        return first_part.size() - reader.remaining() + size_bytes + kRestBytes;
      }
      reader.Bytes(size_bytes);
    }
  }
  return 0;
}

}  // namespace

bool IsFlush(std::string_view name) {
  return EqualsIgnoreCase(name, "FLUSHALL") || EqualsIgnoreCase(name, "FLUSHDB");
}

bool IsOfWholePartition(std::string_view name) {
  return IsFlush(name) || name == "SWAPDB";
}

std::optional<std::pair<DbIndex, DbIndex>> SwappedBy(std::span<const std::string_view> effect) {
  if (effect.size() != 3 || effect[0] != "SWAPDB") return std::nullopt;
  const auto number = [](std::string_view text) {
    return DbIndex(static_cast<uint16_t>(ParseUint64(text).value_or(0)));
  };
  return std::pair(number(effect[1]), number(effect[2]));
}

SharedBytes UncutValue::Cut() {
  const std::string_view piece = rest_.substr(0, kUnitPartBytes);
  rest_.remove_prefix(piece.size());
  return std::string(1, static_cast<char>(kNextPart)).append(piece);
}

void UnitEncoder::Add(DbIndex db, std::span<const std::string_view> args,
                      const std::shared_ptr<const char>& kept) {
  size_t bytes_max = 1 + 2 * kVarintBytesMax;
  for (const std::string_view arg : args) bytes_max += kVarintBytesMax + arg.size();
  if (!parts_.empty() || bytes_.size() + bytes_max > kWholeUnitBytesMax) [[unlikely]] {
    const auto add_number = [this](uint64_t number) {
      std::array<char, kVarintBytesMax> bytes{};
      AddLong({bytes.data(), WriteVarint(bytes.data(), number)});
    };
    if (size_bytes() == 0) add_number(kUnitFormat);
    add_number(db.value());
    add_number(args.size());
    for (const std::string_view arg : args) {
      add_number(arg.size());
      if (kept == nullptr || arg.data() != kept.get()) {
        AddLong(arg);
        continue;
      }
      CutDownTo(0);
      parts_.push_back({.uncut = UncutValue(kept, arg.size())});
      parts_bytes_ += arg.size();
    }
    return;
  }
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

void UnitEncoder::AddLong(std::string_view bytes) {
  while (!bytes.empty()) {
    const std::string_view piece = bytes.substr(0, kUnitPartBytes);
    bytes.remove_prefix(piece.size());
    bytes_.append(piece);
    if (size_bytes() > kWholeUnitBytesMax) CutDownTo(kUnitPartBytes);
  }
}

void UnitEncoder::CutDownTo(size_t left_bytes) {
  std::string part;
  size_t from = 0;
  while (bytes_.size() - from > left_bytes) {
    part.assign(1, static_cast<char>(parts_.empty() ? kFirstPart : kNextPart));
    parts_.push_back({.payload = part.append(bytes_, from, kUnitPartBytes)});
    from += part.size() - 1;
  }
  parts_bytes_ += from;
  bytes_.erase(0, from);
}

std::vector<UnitEncoder::Part> UnitEncoder::TakeParts() {
  parts_.push_back({.payload = static_cast<char>(kLastPart) + bytes_});
  std::vector<Part> parts = std::move(parts_);
  Clear();
  return parts;
}

void UnitEncoder::Clear() {
  parts_.clear();
  parts_bytes_ = 0;
  bytes_.clear();
  if (bytes_.capacity() > kSpareBytesMax) bytes_.shrink_to_fit();
}

bool HasMoreParts(std::string_view payload) {
  return !payload.empty() && (payload[0] == kFirstPart || payload[0] == kNextPart);
}

bool IsLaterPart(std::string_view payload) {
  return !payload.empty() && (payload[0] == kNextPart || payload[0] == kLastPart);
}

std::optional<std::string_view> UnitAssembly::Add(const SharedBytes& payload) {
  const bool goes_on = IsLaterPart(payload);
  if (!goes_on || !is_open_) Clear();
  // A leader that was deposed before it had appended all parts keeps none of them.
  if (goes_on && !is_open_ && HasMoreParts(payload)) return std::nullopt;
  if (!goes_on && !HasMoreParts(payload)) return payload;
  const std::string_view bytes = payload.view().substr(1);
  if (whole_.empty()) {
    whole_.ReserveLast(kAssemblyHead.size() + ForetoldBytes(bytes));
    whole_.Append(kAssemblyHead);
  }
  if (parts_.empty() && bytes.size() <= whole_.free_bytes()) {
    whole_.Append(bytes);
  } else {
    parts_.push_back(payload);
  }
  is_open_ = HasMoreParts(payload);
  if (is_open_) return std::nullopt;
  size_t size_bytes = 0;
  for (const SharedBytes& part : parts_) size_bytes += part.size() - 1;
  whole_.ReserveLast(size_bytes);
  for (SharedBytes& part : parts_) whole_.Append(std::exchange(part, {}).view().substr(1));
  parts_.clear();
  return whole_.view().substr(kAssemblyHead.size());
}

size_t UnitAssembly::OpenBytes() const {
  if (!is_open_) return 0;
  size_t size_bytes = whole_.size() - kAssemblyHead.size();
  for (const SharedBytes& part : parts_) size_bytes += part.size() - 1;
  return size_bytes;
}

std::string_view UnitAssembly::ReadOpen(size_t offset) const {
  if (!is_open_) return {};
  std::string_view bytes = whole_.view().substr(kAssemblyHead.size());
  for (auto part = parts_.begin(); part != parts_.end() && offset >= bytes.size(); ++part) {
    offset -= bytes.size();
    bytes = part->view().substr(1);
  }
  return bytes.substr(offset);
}

void UnitAssembly::AddOpen(std::string_view bytes) {
  Add(std::string(1, static_cast<char>(is_open_ ? kNextPart : kFirstPart)).append(bytes));
}

UnitAssembly AssembleFirst(std::span<const UnitEncoder::Part> parts, size_t entry_count) {
  UnitAssembly assembly;
  for (UnitEncoder::Part part : parts) {
    do {
      if (entry_count-- == 0) return assembly;
      assembly.Add(part.uncut.has_value() ? part.uncut->Cut() : part.payload);
    } while (part.uncut.has_value() && !part.uncut->empty());
  }
  return assembly;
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
