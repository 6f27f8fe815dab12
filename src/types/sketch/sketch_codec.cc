// Sketches in snapshots and payloads, as values of modules (persist/RDB_FORMAT.md). A Bloom filter has
// Redis's form, which has all of its zeros. The other kinds hash in their own way, so they have type
// names of their own, and a form that leaves zeros out. So has a large Bloom filter that is mostly empty.

#include <algorithm>
#include <optional>
#include <utility>

#include "persist/rdb_modules.h"
#include "persist/rdb_reader.h"
#include "persist/rdb_writer.h"
#include "types/sketch/bloom.h"
#include "types/sketch/count_min.h"
#include "types/sketch/cuckoo.h"
#include "types/sketch/sketch_type.h"
#include "types/sketch/t_digest.h"
#include "types/sketch/top_k.h"

namespace torc {
namespace {

struct SketchForm {
  std::string_view name;
  bool (*is_sound)(const PagedBytes& bytes);
  uint64_t id() const { return ModuleTypeId(name, 1); }
};
// By SketchKind.
constexpr SketchForm kSketchForms[] = {{"Torc-blom", IsSoundBloom},
                                       {"Torc-cuck", IsSoundCuckoo},
                                       {"Torc-cmin", IsSoundCountMin},
                                       {"Torc-topk", IsSoundTopK},
                                       {"Torc-tdig", IsSoundTDigest}};
constexpr uint64_t kSmallSketchBytesMax = 64 << 10;
constexpr uint64_t kSketchChunkBytes = 16 << 10;

uint64_t RedisBloomId() {
  return ModuleTypeId("MBbloom--", 4);
}

// Else a file could be a hundred thousand times as large as the memory that the keys take.
bool HasRedisForm(const Entry& entry) {
  const PagedBytes& bytes = SketchBytesOf(entry);
  return SketchKindOf(entry) == SketchKind::kBloom &&
         (bytes.size() <= kSmallSketchBytesMax || bytes.size() <= 4 * bytes.allocated_bytes());
}

class ClonedSketch final : public ClonedValue {
 public:
  explicit ClonedSketch(const Entry& entry)
      : kind_(SketchKindOf(entry)),
        has_redis_form_(HasRedisForm(entry)),
        bytes_(SketchBytesOf(entry)) {}

  bool SaveSome(RdbWriter& writer, size_t bytes_max) override {
    if (!std::exchange(begun_, true)) SaveHead(writer);
    for (const uint64_t from = at_; at_ < bytes_.size() && at_ - from < bytes_max;)
      has_redis_form_ ? SaveBloomChunk(writer) : SaveChunk(writer);
    if (at_ < bytes_.size()) return true;
    if (!std::exchange(ended_, true)) WriteModuleOpcode(writer, ModuleOpcode::kEnd);
    // The key may be gone by now, and these the only references to its pages.
    return bytes_.FreeSome(bytes_max / PagedBytes::kPageBytes + 1);
  }
  bool FreeSome(size_t items_max) override { return bytes_.FreeSome(items_max); }

 private:
  void SaveHead(RdbWriter& writer) {
    writer.Length(has_redis_form_ ? RedisBloomId() : kSketchForms[static_cast<size_t>(kind_)].id());
    if (!has_redis_form_) return WriteModuleUnsigned(writer, bytes_.size());
    const auto head = PlainAt<BloomHead>(bytes_, 0);
    WriteModuleUnsigned(writer, head.item_count);
    WriteModuleUnsigned(writer, head.layer_count);
    WriteModuleUnsigned(writer, ScalingOf(head).options);
    WriteModuleUnsigned(writer, ScalingOf(head).growth);
    at_ = layer_end_ = sizeof(head);
  }

  void SaveChunk(RdbWriter& writer) {
    const uint64_t count = std::min(kSketchChunkBytes, bytes_.size() - at_);
    if (!bytes_.IsZero(at_, count)) {
      WriteModuleUnsigned(writer, at_);
      WriteModuleOpcode(writer, ModuleOpcode::kString);
      writer.RawString(SketchTextAt(bytes_, at_, count));
    }
    at_ += count;
  }

  void SaveBloomChunk(RdbWriter& writer) {
    if (at_ == layer_end_) {
      layer_ = PlainAt<BloomLayer>(bytes_, at_);
      at_ += sizeof(layer_);
      layer_end_ = at_ + layer_.size_bytes();
      WriteModuleUnsigned(writer, layer_.capacity);
      WriteModuleDouble(writer, layer_.error_rate);
      WriteModuleUnsigned(writer, layer_.hash_count);
      WriteModuleDouble(writer, layer_.bits_per_item);
      WriteModuleUnsigned(writer, layer_.bit_count);
      WriteModuleUnsigned(writer, 0);  // else the bit count is two to this power
      WriteModuleOpcode(writer, ModuleOpcode::kString);
      writer.Length(layer_.size_bytes());
    }
    const uint64_t count = std::min(kSketchChunkBytes, layer_end_ - at_);
    writer.Bytes(SketchTextAt(bytes_, at_, count));
    at_ += count;
    if (at_ == layer_end_) WriteModuleUnsigned(writer, layer_.item_count);
  }

  SketchKind kind_;
  bool has_redis_form_;
  PagedBytes bytes_;
  uint64_t at_ = 0;  // the bytes before it are saved
  bool begun_ = false;
  bool ended_ = false;
  BloomLayer layer_;  // that is being saved
  uint64_t layer_end_ = 0;
};

bool LoadBloomLayer(RdbReader& reader, PagedBytes* bytes) {
  BloomLayer layer;
  layer.capacity = ReadModuleUnsigned(reader);
  layer.error_rate = ReadModuleDouble(reader);
  layer.hash_count = ReadModuleUnsigned(reader);
  layer.bits_per_item = ReadModuleDouble(reader);
  layer.bit_count = ReadModuleUnsigned(reader);
  if (ReadModuleUnsigned(reader) != 0) return false;
  const std::string_view bits = ReadModuleString(reader);
  const uint64_t at = bytes->size();
  SketchEdit edit(bytes);
  if (bits.size() != layer.size_bytes() || !AppendBloomLayer(&edit, layer)) return false;
  edit.Write(at + sizeof(layer), bits);
  layer.item_count = ReadModuleUnsigned(reader);
  edit.Set(at, layer);
  return true;
}

std::optional<PagedBytes> LoadBloom(RdbReader& reader) {
  const uint64_t item_count = ReadModuleUnsigned(reader);
  const uint64_t layer_count = ReadModuleUnsigned(reader);
  auto bytes = BeginBloom(
      item_count, {.options = ReadModuleUnsigned(reader), .growth = ReadModuleUnsigned(reader)});
  if (!bytes) return std::nullopt;
  for (uint64_t i = 0; i < layer_count; ++i) {
    if (!LoadBloomLayer(reader, &*bytes)) return std::nullopt;
  }
  ExpectModuleOpcode(reader, ModuleOpcode::kEnd);
  return bytes;
}

std::optional<PagedBytes> LoadSketchChunks(RdbReader& reader) {
  const uint64_t size_bytes = ReadModuleUnsigned(reader);
  if (size_bytes > kSketchBytesMax) return std::nullopt;
  PagedBytes bytes(size_bytes);
  for (uint64_t end = 0;;) {
    const auto opcode = static_cast<ModuleOpcode>(reader.Length());
    if (opcode == ModuleOpcode::kEnd) return bytes;
    const uint64_t at = reader.Length();
    const std::string_view chunk = ReadModuleString(reader);
    if (opcode != ModuleOpcode::kUnsigned || at < end || at >= size_bytes ||
        chunk.size() != std::min(kSketchChunkBytes, size_bytes - at)) {
      return std::nullopt;
    }
    bytes.Write(at, chunk);
    end = at + chunk.size();
  }
}

}  // namespace

void SaveSketch(const Entry& entry, RdbWriter& writer) {
  ClonedSketch(entry).SaveSome(writer, SIZE_MAX);
}

LoadedValue LoadSketch(uint8_t /*rdb_type*/, RdbReader& reader, const ValueLimits& /*limits*/) {
  const uint64_t id = reader.Length();
  const bool is_of_redis = id == RedisBloomId();
  const SketchForm* const form =
      is_of_redis ? kSketchForms : std::ranges::find(kSketchForms, id, &SketchForm::id);
  if (form == std::end(kSketchForms)) {
    SkipModuleValue(reader);
    return {.type = ValueType::kModule, .empty = true, .unknown_module = id};
  }
  std::optional<PagedBytes> bytes = is_of_redis ? LoadBloom(reader) : LoadSketchChunks(reader);
  if (!bytes || !form->is_sound(*bytes)) {
    reader.Fail(is_of_redis
                    ? "a Bloom filter is malformed, is larger than 512 MB, or has 32-bit hashes"
                    : "a filter or sketch is malformed");
  }
  if (!reader.ok()) return {.type = ValueType::kModule, .empty = true};
  return {.type = ValueType::kModule,
          .encoding = static_cast<uint8_t>(form - kSketchForms),
          .boxed = true,
          .box = new PagedBytes(*std::move(bytes))};
}

std::unique_ptr<ClonedValue> CloneSketch(const Entry& entry) {
  if (SketchBytesOf(entry).size() <= kSmallSketchBytesMax) return nullptr;
  return std::make_unique<ClonedSketch>(entry);
}

}  // namespace torc
