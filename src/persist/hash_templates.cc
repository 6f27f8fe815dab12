#include "persist/hash_templates.h"

#include <span>
#include <string_view>
#include <utility>

#include "base/text.h"
#include "persist/rdb_packed.h"
#include "persist/rdb_writer.h"

namespace torc {
namespace {

constexpr uint8_t kTemplateOpcode = 242;

// The values are a listpack or strings. The field names stand before them, or in a template.
enum class TemplateType : uint8_t {
  kPackedWithFields = 29,
  kPackedWithId = 30,
  kStringsWithFields = 31,
  kStringsWithId = 32,
};

std::vector<std::string> ReadTemplateStrings(RdbReader& reader, uint64_t count) {
  std::vector<std::string> texts;
  while (texts.size() < count && reader.ok()) texts.emplace_back(reader.String());
  return texts;
}

std::vector<std::string> ReadTemplateListpack(RdbReader& reader) {
  std::vector<std::string> texts;
  if (!AllTexts(ListpackCursor(reader.String()), [&](auto text) { texts.emplace_back(text); }))
    reader.Fail("a hash's listpack is damaged");
  return texts;
}

std::vector<std::string> ReadTemplateFields(RdbReader& reader) {
  const uint64_t form = reader.Length();
  if (form > 1) reader.Fail("a hash's field names have an unknown form");
  return form == 0 ? ReadTemplateListpack(reader) : ReadTemplateStrings(reader, reader.Count());
}

bool IsTemplateType(int version, uint8_t byte) {
  const auto type = static_cast<TemplateType>(byte);
  return version == kRdbVersionOfTemplates && type >= TemplateType::kPackedWithFields &&
         type <= TemplateType::kStringsWithId;
}

}  // namespace

bool HashTemplates::IsOpcode(int version, uint8_t byte) {
  return version == kRdbVersionOfTemplates && byte == kTemplateOpcode;
}

uint8_t HashTemplates::PlainTypeOf(int version, uint8_t byte) {
  return IsTemplateType(version, byte) ? static_cast<uint8_t>(RdbType::kHash)
                                       : RdbTypeIn(version, byte);
}

void HashTemplates::ReadTemplate(RdbReader& reader) {
  const uint64_t id = reader.Length();
  Texts fields = ReadTemplateStrings(reader, reader.Count());
  if (!fields_.emplace(id, std::move(fields)).second) reader.Fail("a hash template is there twice");
}

const HashTemplates::Texts& HashTemplates::FieldsOf(uint64_t id, RdbReader& reader) const {
  static const Texts kNone;
  const auto found = fields_.find(id);
  if (found != fields_.end()) return found->second;
  reader.Fail("a hash names a template that is not there");
  return kNone;
}

LoadedValue HashTemplates::Load(int version, uint8_t byte, RdbReader& reader, const TypeOps& ops,
                                const ValueLimits& limits) const {
  return IsTemplateType(version, byte) ? LoadHash(byte, reader, ops, limits)
                                       : ops.load(RdbTypeIn(version, byte), reader, limits);
}

LoadedValue HashTemplates::LoadHash(uint8_t type, RdbReader& reader, const TypeOps& hash,
                                    const ValueLimits& limits) const {
  using enum TemplateType;
  const auto form = static_cast<TemplateType>(type);
  const bool has_fields = form == kPackedWithFields || form == kStringsWithFields;
  const Texts own_fields = has_fields ? ReadTemplateFields(reader) : Texts();
  const Texts* fields = form == kStringsWithId ? &FieldsOf(reader.Length(), reader) : &own_fields;
  const bool is_packed = form == kPackedWithFields || form == kPackedWithId;
  const Texts items =
      is_packed ? ReadTemplateListpack(reader) : ReadTemplateStrings(reader, fields->size());
  std::span<const std::string> values = items;
  if (is_packed && !items.empty()) {
    // A listpack begins with the template's id.
    if (!has_fields) fields = &FieldsOf(ParseUint64(items[0]).value_or(UINT64_MAX), reader);
    values = values.subspan(1);
  }
  if (values.size() != fields->size())
    reader.Fail("a hash has not one value for each field of its template");
  if (!reader.ok()) return {.type = ValueType::kHash, .empty = true};

  Buffer plain;
  RdbWriter writer(&plain, {.compress = false});
  writer.Length(values.size());
  for (size_t i = 0; i < values.size(); ++i) {
    writer.RawString((*fields)[i]);
    writer.RawString(values[i]);
  }
  RdbReader plain_reader(plain.view());
  const LoadedValue value = hash.load(static_cast<uint8_t>(RdbType::kHash), plain_reader, limits);
  if (!plain_reader.ok()) reader.Fail("a hash has a field twice, or one that is too long");
  return value;
}

}  // namespace torc
