// What the rest of the system knows of JSON documents.

#include "types/json/json_type.h"

#include "base/hash.h"
#include "persist/rdb_format.h"
#include "store/packing/packing_job.h"
#include "types/json/json.h"
#include "types/json/json_value.h"

namespace torc {
namespace {

// The order of members counts, because clients see it. A scalar has only one form.
uint64_t DigestJsonValue(JsonView value, uint64_t seed) {
  seed += static_cast<uint64_t>(value.kind()) + (uint64_t{value.size()} << 8);
  if (value.kind() == JsonKind::kString) return HashBytes(value.string(), seed);
  seed = HashBytes(value.is_container() ? "" : value.item(), seed);
  for (JsonCursor at(value); !at.done(); at.Next())
    seed = DigestJsonValue(at.value(), at.is_object() ? HashBytes(at.name(), seed) : seed);
  return seed;
}

size_t JsonOutsideBytes(const Entry& entry) {
  const JsonView root = JsonOf(entry);
  return AllocatedBytesOf(*JsonChunkOf(entry)) +
         (root.is_node() ? root.node()->allocated_bytes : 0);
}

void CopyJson(const Entry& from, Entry* to) {
  to->set_value_box(JsonValue::Sharing(JsonChunkOf(from)).Release());
}

// Values are not counted; 16 bytes stand for one.
size_t JsonValueCount(const Entry& entry) {
  return 1 + (entry.is_packed() ? entry.packing().text_bytes : JsonOf(entry).packed_bytes()) / 16;
}

// A document without nodes is one run of bytes already. A larger one is printed, which its head tells.
std::optional<FlatValue> FlattenJson(const Entry& entry, std::string* scratch) {
  const JsonView root = JsonOf(entry);
  if (!root.is_node()) return FlatValue{{}, root.item()};
  if (root.packed_bytes() > PackingJob::kFlatBytesMax) return std::nullopt;
  AppendJsonText(root, scratch);
  if (scratch->size() > PackingJob::kFlatBytesMax) return std::nullopt;
  return FlatValue{"t", *scratch};
}

Entry* UnflattenJson(const Entry& packed, Entry::Shape shape) {
  shape.boxed = true;
  shape.inline_bytes = Entry::kBoxBytes;
  Entry* const entry = Entry::New(packed.key(), shape);
  const std::string text = UnpackedText(packed);
  JsonChunk* const chunk = PackedHeadOf(packed).empty() ? NewJsonChunk({text, 1, false})
                                                        : ParseJson(text).value.Release();
  TORC_CHECK(chunk != nullptr, "a document that was printed can be parsed");
  entry->set_value_box(chunk);
  return entry;
}

// Nodes stay where they are.
bool RelocateJson(Entry* entry, BlockMover& mover, uint64_t* /*place*/, size_t /*items_max*/) {
  entry->set_value_box(mover.MoveUnshared(entry->value_box()));
  return false;
}

}  // namespace

const TypeOps kJsonType = {
    .name = "json",
    .kind_name = [](const Entry&) { return std::string_view("ReJSON-RL"); },
    .encoding = [](const Entry&) { return std::string_view("raw"); },
    .free_value = [](Entry* entry) { ReleaseJsonChunk(JsonChunkOf(*entry)); },
    .copy_value = CopyJson,
    .outside_bytes = JsonOutsideBytes,
    .length = JsonValueCount,
    .digest = [](const Entry& entry,
                 uint64_t seed) { return DigestJsonValue(JsonOf(entry), seed); },
    .flatten = FlattenJson,
    .unflatten = UnflattenJson,
    .of_packed = PackedOpsOf<kJsonType>,
    .relocate = RelocateJson,
    .rdb_types = RdbTypes({RdbType::kModule}),
    .reads_module = IsJsonModule,
    .rdb_type = [](const Entry&) { return static_cast<uint8_t>(RdbType::kModule); },
    .save = SaveJson,
    .load = LoadJson,
    .clone = CloneJson};

}  // namespace torc
