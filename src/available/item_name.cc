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

std::string_view WriteName(KeyName key, Kind kind, std::string_view field, std::string* out) {
  out->resize(kNameFixedBytes + key.text.size() + field.size());
  StoreLe(out->data(), __builtin_bswap32(HeadOf(key)));
  char* const at = std::ranges::copy(key.text, out->data() + sizeof(uint32_t)).out;
  *at = static_cast<char>(kind);
  std::ranges::copy(field, at + 1);
  return *out;
}

std::string NamePrefix(KeyName key, Kind kind) {
  return MakeName(key, kind, {});
}

std::string MakeName(KeyName key, Kind kind, std::string_view field) {
  std::string name(kNameFixedBytes + key.text.size() + field.size(), '\0');
  WriteName(key, kind, field, &name);
  return name;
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

[[gnu::flatten]] NameParts PartsOf(std::string_view name) {
  const std::optional<NameParts> parts = ParseName(name);
  TORC_CHECK(parts.has_value(), "a name that was checked");
  return *parts;
}

}  // namespace torc::available
