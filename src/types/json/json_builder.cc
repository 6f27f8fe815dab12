#include "types/json/json_builder.h"

#include <bit>
#include <cfloat>
#include <cmath>
#include <optional>

#include "base/half_float.h"

namespace torc {
namespace {

constexpr size_t kShortHeadBytes = 3;

uint64_t ToZigzag(int64_t value) {
  return static_cast<uint64_t>(value) << 1 ^ static_cast<uint64_t>(value >> 63);
}

size_t SignificantBytes(uint64_t bits) {
  return static_cast<size_t>(71 - std::countl_zero(bits | 1)) / 8;
}

// The payload of the decimal that is exactly this number, if there is one.
std::optional<uint64_t> DecimalPayload(double value) {
  constexpr double kDigitsEnd = 1e15;
  const double size = std::abs(value);
  if (size >= kDigitsEnd || (size == 0 && std::signbit(value))) return std::nullopt;
  size_t places = 15;
  while (size * kJsonPowersOfTen[places] >= kDigitsEnd) --places;
  int64_t digits = std::llround(value * kJsonPowersOfTen[places]);
  if (static_cast<double>(digits) / kJsonPowersOfTen[places] != value) return std::nullopt;
  for (; places >= 4 && digits % 10'000 == 0; places -= 4) digits /= 10'000;
  for (; places >= 1 && digits % 10 == 0; places -= 1) digits /= 10;
  return ToZigzag(digits) << 4 | places;
}

}  // namespace

std::string JsonContainerHead(JsonKind kind, size_t body_bytes, uint32_t count) {
  const int is_object = kind == JsonKind::kObject ? 1 : 0;
  const auto byte = [](auto value) { return static_cast<char>(value); };
  if (body_bytes <= UINT8_MAX)
    return {byte(JsonTag::kArray8 + is_object), byte(body_bytes), byte(count)};
  return {byte(JsonTag::kArray16 + is_object), byte(body_bytes), byte(body_bytes >> 8), byte(count),
          byte(count >> 8)};
}

void JsonBuilder::Tagged(unsigned tag, uint64_t bits, size_t byte_count) {
  char item[1 + sizeof(bits)] = {static_cast<char>(tag)};
  StoreLe(item + 1, bits);
  bytes_.append(item, 1 + byte_count);
}

void JsonBuilder::Integer(int64_t value) {
  if (value >= 0 && value < 64) return Tag(JsonTag::kSmallInteger + static_cast<unsigned>(value));
  const size_t byte_count = SignificantBytes(ToZigzag(value));
  Tagged(JsonTag::kInteger + static_cast<unsigned>(byte_count) - 1, ToZigzag(value), byte_count);
}

void JsonBuilder::Unsigned(uint64_t value) {
  if (value <= INT64_MAX) return Integer(static_cast<int64_t>(value));
  Tagged(JsonTag::kUnsigned, value, sizeof(value));
}

void JsonBuilder::Number(double value) {
  const std::optional<uint64_t> decimal = DecimalPayload(value);
  const size_t decimal_bytes = decimal ? SignificantBytes(*decimal) : sizeof(value);
  if (decimal_bytes > 2 && std::abs(value) <= FLT_MAX && static_cast<float>(value) == value) {
    const auto single = static_cast<float>(value);
    if (const uint16_t half = FloatToFp16(single); Fp16ToFloat(half) == single)
      return Tagged(JsonTag::kFp16, half, 2);
    if (const uint16_t half = FloatToBf16(single); Bf16ToFloat(half) == single)
      return Tagged(JsonTag::kBf16, half, 2);
    if (decimal_bytes > 4) return Tagged(JsonTag::kFloat, std::bit_cast<uint32_t>(single), 4);
  }
  if (!decimal) return Tagged(JsonTag::kDouble, std::bit_cast<uint64_t>(value), sizeof(value));
  Tagged(JsonTag::kDecimal + static_cast<unsigned>(decimal_bytes) - 1, *decimal, decimal_bytes);
}

void JsonBuilder::String(std::string_view text) {
  text.size() + kShortHeadBytes > kJsonPackedBytesMax ? Node(JsonNode::NewString(text))
                                                      : Name(text);
}

void JsonBuilder::Name(std::string_view name) {
  if (name.size() < JsonTag::kSmallInteger) {
    Tag(static_cast<unsigned>(name.size()));
  } else if (name.size() <= UINT16_MAX) {
    Tagged(JsonTag::kString16, name.size(), 2);
  } else {
    Tagged(JsonTag::kString32, name.size(), 4);
  }
  bytes_.append(name);
}

void JsonBuilder::Value(JsonView value) {
  // A view of a name can be too long for a packed value.
  if (value.item().size() > kJsonPackedBytesMax) return String(value.string());
  bytes_.append(value.item());
  if (!value.is_node()) return;
  ShareCount::Add(value.node()->refs);
  ++node_count_;
}

void JsonBuilder::Node(JsonNode* node) {
  Tagged(JsonTag::kNode, reinterpret_cast<uintptr_t>(static_cast<JsonNodeHead*>(node)), 8);
  ++node_count_;
}

JsonBuilder::Mark JsonBuilder::Begin() {
  bytes_.append(kShortHeadBytes, '\0');
  return {bytes_.size() - kShortHeadBytes, node_count_};
}

void JsonBuilder::End(Mark mark, JsonKind kind, uint32_t count, Pace& pace) {
  const std::string_view body = std::string_view(bytes_).substr(mark.offset + kShortHeadBytes);
  const bool has_nodes = node_count_ > mark.node_count;
  if (!has_nodes && body.size() + 5 <= kJsonPackedBytesMax) {
    bytes_.replace(mark.offset, kShortHeadBytes, JsonContainerHead(kind, body.size(), count));
    return;
  }
  JsonNode* const node = JsonNode::NewContainer(kind, {body, count, has_nodes}, pace);
  if (has_nodes) ReleaseJsonNodes(body);
  bytes_.resize(mark.offset);
  node_count_ = mark.node_count;
  Node(node);
}

}  // namespace torc
