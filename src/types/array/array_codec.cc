// Arrays in snapshots and payloads (persist/RDB_FORMAT.md), and as the commands that make them.

#include <array>
#include <charconv>
#include <cmath>
#include <string>
#include <utility>

#include "base/text.h"
#include "persist/rdb_format.h"
#include "persist/rdb_reader.h"
#include "persist/rdb_writer.h"
#include "types/array/array_type.h"

namespace torc {
namespace {

// How an element's value is written. Redis takes any value as kString, so Torc writes no other.
enum class ElementForm : uint64_t { kString, kInteger, kDouble, kShortString };

void SaveHead(const ArrayValue& array, RdbWriter& writer) {
  writer.Length(array.count());
  writer.Length(array.next_index == 0 ? 0 : 1);
  if (array.next_index != 0) writer.Length(array.next_index - 1);
}

void SaveElement(const ArrayElement& element, RdbWriter& writer) {
  writer.Length(element.index());
  writer.Length(static_cast<uint64_t>(ElementForm::kString));
  writer.String(element.value());
}

class ClonedArray final : public ClonedValue {
 public:
  explicit ClonedArray(const ArrayValue& array) : array_(array.Clone()) {}

  bool SaveSome(RdbWriter& writer, size_t bytes_max) override {
    if (!std::exchange(begun_, true)) SaveHead(array_, writer);
    size_t bytes = 0;
    const auto save = [&](const ArrayElement& element) {
      SaveElement(element, writer);
      bytes += sizeof(element) + element.value().size();
    };
    while (array_.DrainSome(1, save)) {
      if (bytes >= bytes_max) return true;
    }
    return false;
  }
  bool FreeSome(size_t items_max) override { return array_.FreeSome(items_max); }

 private:
  ArrayValue array_;
  bool begun_ = false;
};

// The text that Redis keeps as this double: it has a point and no exponent.
std::string PointText(double number) {
  std::array<char, 400> digits;  // the smallest doubles have 324 decimals
  char* const begin = digits.data();
  std::string text(
      begin, std::to_chars(begin, begin + digits.size(), number, std::chars_format::fixed).ptr);
  if (text.find('.') == std::string::npos) text += ".0";
  return text;
}

// Valid until the next read.
std::string_view LoadElementValue(RdbReader& reader) {
  switch (static_cast<ElementForm>(reader.Length())) {
    case ElementForm::kString:
    case ElementForm::kShortString:
      return reader.String();
    case ElementForm::kInteger:
      return reader.scratch() = DecimalText(static_cast<int64_t>(reader.U64())).view();
    case ElementForm::kDouble:
      if (const double number = reader.BinaryDouble(); std::isfinite(number)) {
        return reader.scratch() = PointText(number);
      }
  }
  reader.Fail("an array has an element of an unknown form");
  return {};
}

uint64_t LoadIndex(RdbReader& reader) {
  const uint64_t index = reader.Length();
  if (index > kArrayIndexMax) reader.Fail("an array has an index that is out of range");
  return index;
}

}  // namespace

void SaveArray(const Entry& entry, RdbWriter& writer) {
  SaveHead(ArrayOf(entry), writer);
  ArrayOf(entry).ForEachIn({}, [&](const ArrayElement& element) {
    SaveElement(element, writer);
    return true;
  });
}

int SaveArrayWhole(const Entry& entry, RdbWriter& writer) {
  writer.U8(static_cast<uint8_t>(RdbType::kArray));
  SaveArray(entry, writer);
  return kRdbVersionOfArrays;
}

LoadedValue LoadArray(uint8_t /*rdb_type*/, RdbReader& reader, const ValueLimits& /*limits*/) {
  constexpr size_t kElementBytesMin = 3;
  auto array = std::make_unique<ArrayValue>();
  const uint64_t count = reader.Count(kElementBytesMin);
  const uint64_t has_inserted = reader.Length();
  if (has_inserted > 1) reader.Fail("an array has an unknown flag");
  if (has_inserted == 1) array->next_index = LoadIndex(reader) + 1;
  for (uint64_t i = 0; i < count && reader.ok(); ++i) {
    const uint64_t index = LoadIndex(reader);
    const std::string_view value = LoadElementValue(reader);
    if (reader.ok() && !array->Set(index, value)) reader.Fail("an array has an index twice");
  }
  if (!reader.ok() || count == 0) return {.type = ValueType::kArray, .empty = true};
  return {.type = ValueType::kArray, .boxed = true, .box = array.release()};
}

std::unique_ptr<ClonedValue> CloneArray(const Entry& entry) {
  constexpr size_t kSmallBytesMax = 64 << 10;
  if (ArrayOf(entry).size_bytes() <= kSmallBytesMax) return nullptr;
  return std::make_unique<ClonedArray>(ArrayOf(entry));
}

}  // namespace torc
