// Strings on disk: RDB type 0, one string. An item's header is an AUX field that follows it.

#include <cstring>

#include "base/bytes.h"
#include "base/memory.h"
#include "persist/rdb_format.h"
#include "persist/rdb_reader.h"
#include "persist/rdb_writer.h"
#include "types/string/string.h"

namespace torc {
namespace {

bool IsPlainText(uint8_t encoding) {
  return encoding == static_cast<uint8_t>(StringEncoding::kEmbstr) ||
         encoding == static_cast<uint8_t>(StringEncoding::kRaw);
}

// The opcode AUX, the field's name, and the length of its value.
constexpr std::string_view kItemFieldHead = "\xfa\x09torc-item\x0d";
constexpr size_t kItemFieldBytes = kItemFieldHead.size() + 13;

// The header decides the size of the entry, so it is read with the value and not by load_beside.
ItemHeader TakeItemField(RdbReader& reader) {
  if (reader.Peek(1) != kItemFieldHead.substr(0, 1) ||
      !reader.Peek(kItemFieldBytes).starts_with(kItemFieldHead)) [[likely]] {
    return {};
  }
  ByteReader field(reader.Bytes(kItemFieldBytes).substr(kItemFieldHead.size()));
  return {.cas = field.U64(),
          .flags = field.U32(),
          .marks = static_cast<uint8_t>(field.U8() & ItemHeader::kAllMarks)};
}

// The result survives further reads.
LoadedValue LoadText(RdbReader& reader, const ValueLimits& limits) {
  constexpr size_t kDigitsMax = 20;
  std::string_view text = reader.String();
  LoadedValue value{.type = ValueType::kString};
  if (const auto form = limits.stored_form; form && IsPlainText(form->encoding)) [[unlikely]] {
    value.encoding = form->encoding;
    value.boxed = form->boxed || text.size() > Entry::kInlineBytesMax;
    if (value.boxed) value.box = NewStringBox(text);
    if (!value.boxed) value.inline_bytes = reader.scratch().assign(text);
    return value;
  }
  if (text.size() <= kDigitsMax) {
    if (const auto number = ParseInt64(text)) {
      reader.scratch().assign(reinterpret_cast<const char*>(&*number), sizeof(*number));
      value.encoding = static_cast<uint8_t>(StringEncoding::kInt);
      value.inline_bytes = reader.scratch();
      return value;
    }
  }
  value.encoding = static_cast<uint8_t>(text.size() <= kEmbstrBytesMax ? StringEncoding::kEmbstr
                                                                       : StringEncoding::kRaw);
  if (text.size() <= Entry::kInlineBytesMax) {
    value.inline_bytes = reader.scratch().assign(text);
  } else {
    value.boxed = true;
    value.box = NewStringBox(text);
  }
  return value;
}

}  // namespace

uint8_t StringRdbType(const Entry& /*entry*/) {
  return static_cast<uint8_t>(RdbType::kString);
}

void SaveString(const Entry& entry, RdbWriter& writer) {
  if (static_cast<StringEncoding>(entry.encoding()) == StringEncoding::kInt) {
    writer.IntegerString(*IntegerOf(entry));
  } else {
    writer.String(StringView(entry).text());
  }
}

void SaveItemHeader(const ItemHeader& header, RdbWriter& writer) {
  if (header.empty()) return;
  char value[kItemFieldBytes - kItemFieldHead.size()];
  StoreLe(value, header.cas);
  StoreLe(value + 8, header.flags);
  StoreLe(value + 12, header.marks);
  writer.Bytes(kItemFieldHead);
  writer.Bytes({value, sizeof(value)});
}

void SaveStringBeside(const Entry& entry, RdbWriter& writer) {
  if (IsItem(entry)) SaveItemHeader(ItemHeaderOf(entry), writer);
}

// Redis and earlier releases of Torc stop reading a payload after the value.
int SaveStringWhole(const Entry& entry, RdbWriter& writer) {
  if (!IsItem(entry)) return 0;
  writer.U8(StringRdbType(entry));
  SaveString(entry, writer);
  SaveStringBeside(entry, writer);
  return kRdbVersionWritten;
}

LoadedValue LoadString(uint8_t /*rdb_type*/, RdbReader& reader, const ValueLimits& limits) {
  const LoadedValue value = LoadText(reader, limits);
  const ItemHeader header = TakeItemField(reader);
  if (!reader.ok()) {
    if (value.boxed) Free(value.box);
    return {};
  }
  return header.empty() ? value : WithItemHeader(value, header, &reader.scratch());
}

}  // namespace torc
