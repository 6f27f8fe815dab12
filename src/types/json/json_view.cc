#include "types/json/json_view.h"

#include <algorithm>
#include <bit>
#include <cmath>

#include "base/half_float.h"
#include "types/json/json_builder.h"
#include "types/json/json_node.h"

namespace torc {
namespace {

uint64_t PayloadOf(const char* item) {
  uint64_t bits = 0;
  for (size_t i = kJsonTagFacts[JsonTagOf(item)].item_bytes - 1U; i > 0; --i)
    bits = bits << 8 | static_cast<uint8_t>(item[i]);
  return bits;
}

int64_t FromZigzag(uint64_t bits) {
  return static_cast<int64_t>(bits >> 1 ^ (0 - (bits & 1)));
}

// A long double holds every integer of 64 bits and every double, on amd64 and on arm64.
long double ExactNumber(JsonView value) {
  if (value.kind() == JsonKind::kInteger) return static_cast<long double>(value.integer());
  if (value.tag() != JsonTag::kUnsigned) return value.number();
  return static_cast<long double>(PayloadOf(value.item().data()));
}

}  // namespace

int64_t JsonView::integer() const {
  return tag() < JsonTag::kInteger ? tag() - JsonTag::kSmallInteger : FromZigzag(PayloadOf(item_));
}

double JsonView::number() const {
  if (tag() < JsonTag::kDecimal) return static_cast<double>(integer());
  switch (tag()) {
    case JsonTag::kFp16:
      return Fp16ToFloat(LoadLe<uint16_t>(item_ + 1));
    case JsonTag::kBf16:
      return Bf16ToFloat(LoadLe<uint16_t>(item_ + 1));
    case JsonTag::kFloat:
      return LoadLe<float>(item_ + 1);
    case JsonTag::kDouble:
      return LoadLe<double>(item_ + 1);
    case JsonTag::kUnsigned:
      return static_cast<double>(LoadLe<uint64_t>(item_ + 1));
    default:
      const uint64_t bits = PayloadOf(item_);
      return static_cast<double>(FromZigzag(bits >> 4)) / kJsonPowersOfTen[bits & 15];
  }
}

std::string_view JsonView::LongString() const {
  if (is_node()) return JsonNode::Of(*this)->text();
  return item().substr(tag() == JsonTag::kString16 ? 3 : 5);
}

JsonView JsonView::At(uint32_t position) const {
  return JsonCursor(*this, position).value();
}

JsonView JsonView::At(JsonLocation location) const {
  JsonView value = *this;
  for (const uint32_t position : location) value = value.At(position);
  return value;
}

std::optional<JsonMember> JsonView::Find(std::string_view name) const {
  if (kind() != JsonKind::kObject) return std::nullopt;
  if (is_node()) return JsonNode::Of(*this)->Find(name);
  return FindJsonMember(item_ + JsonHeadBytes(item_), size(), name);
}

void JsonCursor::Seek() {
  if (container_.is_node()) {
    at_ = JsonNode::Of(container_)->Seek(position_, &run_end_);
    return;
  }
  const char* const item = container_.item().data();
  at_ = SkipJsonItems(item + JsonHeadBytes(item), size_t{position_} * (is_object_ ? 2 : 1));
  run_end_ = count_;
}

int CompareJsonNumbers(JsonView a, JsonView b) {
  const long double left = ExactNumber(a);
  const long double right = ExactNumber(b);
  return left < right ? -1 : left > right ? 1 : 0;
}

bool JsonEquals(JsonView a, JsonView b, JsonNumbers numbers) {
  if (a.kind() != b.kind() && numbers == JsonNumbers::kByKindAndValue) return false;
  if (a.is_number() && b.is_number()) return CompareJsonNumbers(a, b) == 0;
  if (a.kind() != b.kind() || a.size() != b.size()) return false;
  if (a.kind() == JsonKind::kString) return a.string() == b.string();
  if (!a.is_container()) return a.tag() == b.tag();
  for (JsonCursor left(a), right(b); !left.done(); left.Next(), right.Next()) {
    JsonView other = right.value();
    if (left.is_object() && left.name() != right.name()) {
      const std::optional<JsonMember> member = b.Find(left.name());
      if (!member) return false;
      other = member->value;
    }
    if (!JsonEquals(left.value(), other, numbers)) return false;
  }
  return true;
}

}  // namespace torc
