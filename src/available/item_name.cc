#include "available/item_name.h"

#include "base/bytes.h"
#include "base/check.h"

namespace torc::available {
namespace {

constexpr int kKeyBytesBits = 17;

uint32_t HeadOf(KeyName key) {
  return key.db << kKeyBytesBits | static_cast<uint32_t>(key.text.size());
}

}  // namespace

std::string NamePrefix(KeyName key, Kind kind) {
  std::string name;
  name.reserve(key.text.size() + 24);
  ByteWriter writer(&name);
  writer.U32(__builtin_bswap32(HeadOf(key)));
  writer.Bytes(key.text);
  writer.U8(static_cast<uint8_t>(kind));
  return name;
}

std::string MakeName(KeyName key, Kind kind, std::string_view field) {
  return NamePrefix(key, kind).append(field);
}

std::optional<NameParts> ParseName(std::string_view name) {
  if (name.size() < kNameFixedBytes || name.size() > kNameBytesMax + kNameFixedBytes)
    return std::nullopt;
  const uint32_t head = LoadBe32(name.data());
  const size_t key_bytes = head % (1U << kKeyBytesBits);
  if (key_bytes > name.size() - kNameFixedBytes) return std::nullopt;
  const auto kind = static_cast<uint8_t>(name[4 + key_bytes]);
  const bool has_fields =
      kind != static_cast<uint8_t>(Kind::kString) && kind != static_cast<uint8_t>(Kind::kDeadline);
  if (kind >= kKinds || (!has_fields && name.size() != kNameFixedBytes + key_bytes))
    return std::nullopt;
  return NameParts{{name.substr(4, key_bytes), head >> kKeyBytesBits},
                   static_cast<Kind>(kind),
                   name.substr(kNameFixedBytes + key_bytes)};
}

NameParts PartsOf(std::string_view name) {
  const std::optional<NameParts> parts = ParseName(name);
  TORC_CHECK(parts.has_value(), "a name that was checked");
  return *parts;
}

}  // namespace torc::available
