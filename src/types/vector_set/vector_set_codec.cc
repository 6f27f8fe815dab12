// Vector sets in RDB files and DUMP payloads (persist/RDB_FORMAT.md). Torc reads Redis's form and
// passes over its links. Its own form has no links, so it has another name: Redis would load it
// and find nothing.

#include <algorithm>
#include <bit>
#include <cstring>
#include <memory>
#include <string>

#include "persist/rdb_modules.h"
#include "types/vector_set/vector_set.h"
#include "types/vector_set/vector_set_type.h"

namespace torc {
namespace {

constexpr size_t kUnslicedVectorSetBytesMax = 64 << 10;
constexpr std::string_view kMalformedVectorSet = "a vector set is malformed";

uint64_t OwnVectorSetId() {
  return ModuleTypeId("Torc-vset", 1);
}

uint64_t RedisVectorSetId() {
  return ModuleTypeId("vectorset", 0);
}

void SaveVectorSetHead(const VectorSet& set, RdbWriter& writer) {
  const VectorShape& shape = set.shape();
  writer.Length(OwnVectorSetId());
  WriteModuleUnsigned(writer, shape.dimensions);
  WriteModuleUnsigned(writer, set.size());
  WriteModuleUnsigned(writer, shape.links << 8 | static_cast<uint32_t>(shape.quantization));
  WriteModuleUnsigned(writer, shape.input_dimensions);
  WriteModuleUnsigned(writer, set.build_ef());
  WriteModuleUnsigned(writer, set.stored_count());
}

void SaveVectorElement(const VectorElement& element, size_t raw_bytes, RdbWriter& writer) {
  for (const std::string_view text : {element.name(), element.attributes()}) {
    WriteModuleOpcode(writer, ModuleOpcode::kString);
    writer.String(text);
  }
  const CodedVector vector = element.vector();
  // Vectors do not compress, so it is not tried.
  WriteModuleOpcode(writer, ModuleOpcode::kString);
  writer.Length(raw_bytes);
  writer.Bytes(vector.record.substr(0, raw_bytes));
  WriteModuleUnsigned(writer, uint64_t{std::bit_cast<uint32_t>(vector.range)} << 32 |
                                  std::bit_cast<uint32_t>(vector.length));
}

class ClonedVectorSet final : public ClonedValue {
 public:
  explicit ClonedVectorSet(const VectorSet& set) : set_(set, VectorSet::CopyKind::kImage) {}

  bool SaveSome(RdbWriter& writer, size_t bytes_max) override {
    if (!std::exchange(has_begun_, true)) SaveVectorSetHead(set_, writer);
    const size_t raw_bytes = set_.coding().raw_bytes();
    const size_t count = std::max<size_t>(bytes_max / element_bytes_, 1);
    const bool has_more = set_.DrainSome(count, [&](const VectorElement& element) {
      SaveVectorElement(element, raw_bytes, writer);
    });
    if (!has_more) WriteModuleOpcode(writer, ModuleOpcode::kEnd);
    return has_more;
  }
  bool FreeSome(size_t items_max) override { return set_.FreeSome(items_max); }

 private:
  VectorSet set_;
  size_t element_bytes_ = set_.element_bytes() / set_.size();  // on average
  bool has_begun_ = false;
};

struct SavedVectorSetHead {
  VectorShape shape;
  uint64_t count = 0;
  bool has_attributes = true;
  bool has_links = false;
};

uint32_t ReadVectorSetNumber(RdbReader& reader, uint32_t low, uint32_t high) {
  const uint64_t number = ReadModuleUnsigned(reader);
  if (number < low || number > high) reader.Fail(kMalformedVectorSet);
  return static_cast<uint32_t>(number);
}

void CheckProjectionMatrix(const VectorShape& shape, RdbReader& reader) {
  const std::string_view matrix = ReadModuleString(reader);
  if (!reader.ok()) return;
  if (matrix.size() != sizeof(float) * shape.dimensions * shape.input_dimensions) {
    return reader.Fail(kMalformedVectorSet);
  }
  const char* at = matrix.data();
  for (uint32_t output = 0; output < shape.dimensions; ++output) {
    for (uint32_t input = 0; input < shape.input_dimensions; ++input, at += sizeof(float)) {
      float weight;
      std::memcpy(&weight, at, sizeof(weight));
      if (weight == ProjectionWeight(shape, output, input)) continue;
      return reader.Fail(
          "a vector set was made with REDUCE and another projection than that of Redis 8.8: add "
          "its vectors again with VADD");
    }
  }
}

SavedVectorSetHead ReadVectorSetHead(RdbReader& reader, uint64_t id) {
  constexpr uint32_t kHasProjection = 1;
  constexpr uint32_t kHasAttributes = 2;
  SavedVectorSetHead head;
  VectorShape& shape = head.shape;
  shape.dimensions = ReadVectorSetNumber(reader, 1, VectorShape::kDimensionsMax);
  head.count = ReadModuleUnsigned(reader);
  const uint32_t settings =
      ReadVectorSetNumber(reader, VectorShape::kLinksMin << 8, VectorShape::kLinksMax << 8 | 0xff);
  shape.links = settings >> 8;
  shape.quantization = static_cast<Quantization>(settings & 0xff);
  if (shape.quantization > Quantization::kBinary) reader.Fail(kMalformedVectorSet);
  if (id == OwnVectorSetId()) {
    shape.input_dimensions = ReadVectorSetNumber(reader, 0, VectorShape::kDimensionsMax);
  } else {
    const uint32_t flags = ReadVectorSetNumber(reader, 0, kHasProjection | kHasAttributes);
    head.has_attributes = (flags & kHasAttributes) != 0;
    head.has_links = true;
    if ((flags & kHasProjection) != 0) {
      shape.input_dimensions = ReadVectorSetNumber(reader, 1, VectorShape::kDimensionsMax);
      CheckProjectionMatrix(shape, reader);
    }
  }
  if (shape.input_dimensions != 0 && shape.input_dimensions < shape.dimensions) {
    reader.Fail(kMalformedVectorSet);
  }
  return head;
}

void LoadVectorElements(const SavedVectorSetHead& head, RdbReader& reader, VectorSet* set) {
  std::string name;
  std::string attributes;
  std::string raw;
  std::string record;
  for (uint64_t i = 0; i < head.count && reader.ok(); ++i) {
    name = ReadModuleString(reader);
    if (head.has_attributes) attributes = ReadModuleString(reader);
    raw = ReadModuleString(reader);
    // The last number has the range and the length; those before it are Redis's links.
    const uint32_t number_count = head.has_links ? ReadVectorSetNumber(reader, 1, UINT32_MAX) : 1;
    uint64_t last = 0;
    for (uint32_t j = 0; j < number_count && reader.ok(); ++j) last = ReadModuleUnsigned(reader);
    if (raw.size() != set->coding().raw_bytes() ||
        std::max(name.size(), attributes.size()) > VectorElement::kTextBytesMax) {
      return reader.Fail(kMalformedVectorSet);
    }
    const auto length = std::bit_cast<float>(static_cast<uint32_t>(last));
    const auto range = std::bit_cast<float>(static_cast<uint32_t>(last >> 32));
    if (!set->Put(name, set->coding().FromRaw(raw, length, range, &record), attributes)) {
      reader.Fail("a vector set has an element twice");
    }
  }
}

}  // namespace

bool IsVectorSetModule(uint64_t id) {
  return id == OwnVectorSetId() || id == RedisVectorSetId();
}

void SaveVectorSet(const Entry& entry, RdbWriter& writer) {
  const VectorSet& set = VectorSetOf(entry);
  SaveVectorSetHead(set, writer);
  set.tree().ForEach([&](const VectorSet::Item& item) {
    SaveVectorElement(*item.element, set.coding().raw_bytes(), writer);
  });
  WriteModuleOpcode(writer, ModuleOpcode::kEnd);
}

LoadedValue LoadVectorSet(uint8_t /*rdb_type*/, RdbReader& reader, const ValueLimits& /*limits*/) {
  constexpr LoadedValue kNothing{.type = ValueType::kVectorSet, .empty = true};
  const uint64_t id = reader.Length();
  if (!IsVectorSetModule(id)) reader.Fail(kMalformedVectorSet);
  const SavedVectorSetHead head = ReadVectorSetHead(reader, id);
  if (!reader.ok()) return kNothing;
  auto set = std::make_unique<VectorSet>(head.shape);
  uint64_t stored_count = head.count;
  if (id == OwnVectorSetId()) {
    set->set_build_ef(ReadVectorSetNumber(reader, 1, VectorSet::kEfMax));
    stored_count = ReadModuleUnsigned(reader);
  }
  LoadVectorElements(head, reader, set.get());
  set->set_stored_count(stored_count);
  ExpectModuleOpcode(reader, ModuleOpcode::kEnd);
  if (!reader.ok() || set->size() == 0) return kNothing;
  return {.type = ValueType::kVectorSet, .boxed = true, .box = set.release()};
}

std::unique_ptr<ClonedValue> CloneVectorSet(const Entry& entry) {
  const VectorSet& set = VectorSetOf(entry);
  if (set.element_bytes() <= kUnslicedVectorSetBytesMax) return nullptr;
  return std::make_unique<ClonedVectorSet>(set);
}

}  // namespace torc
