// What the rest of the system knows of JSON documents.

#include "types/json/json_type.h"

#include "base/hash.h"
#include "persist/rdb_format.h"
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
    // Values are not counted; 16 bytes stand for one.
    .length = [](const Entry& entry) -> size_t { return 1 + JsonOf(entry).packed_bytes() / 16; },
    .digest = [](const Entry& entry,
                 uint64_t seed) { return DigestJsonValue(JsonOf(entry), seed); },
    .relocate = RelocateJson,
    .rdb_types = RdbTypes({RdbType::kModule}),
    .reads_module = IsJsonModule,
    .rdb_type = [](const Entry&) { return static_cast<uint8_t>(RdbType::kModule); },
    .save = SaveJson,
    .load = LoadJson,
    .clone = CloneJson};

}  // namespace torc
