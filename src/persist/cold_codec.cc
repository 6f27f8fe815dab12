#include "persist/cold_codec.h"

#include <string>

#include "persist/rdb_format.h"
#include "persist/rdb_loader.h"
#include "persist/rdb_reader.h"
#include "persist/rdb_writer.h"
#include "persist/snapshot_producer.h"

namespace torc {
namespace {

// The LSM tree compresses whole blocks, on its own threads.
void EncodeColdValue(const TypeOps& ops, const Entry& entry, Buffer* out) {
  RdbWriter writer(out, {.compress = false});
  writer.U8(ops.rdb_type(entry));
  WriteRdbValue(ops, entry, writer);
}

void FreeDecoded(const TypeOps& ops, Entry* entry) {
  if (entry->boxed()) ops.free_value(entry);
  Entry::Delete(entry);
}

Entry* DecodeUnder(const TypeOps& ops, std::string_view key, const ColdRow& row,
                   const ValueLimits& limits) {
  RdbReader reader(row.value);
  const uint8_t rdb_type = reader.U8();
  if (!reader.ok() || rdb_type > kRdbTypeMax || (ops.rdb_types >> rdb_type & 1) == 0)
    return nullptr;
  const LoadedValue value = ops.load(rdb_type, reader, limits);
  if (!reader.ok() || value.empty) return nullptr;
  Entry* entry = MakeLoadedEntry(key, value, row.facts.expiry_ms, row.clock);
  while (reader.ok() && reader.remaining() > 0) {
    if (reader.U8() != static_cast<uint8_t>(RdbOpcode::kAux)) reader.Fail("no field follows");
    const std::string name(reader.String());
    const std::string_view field = reader.String();
    if (!reader.ok()) break;
    if (const char* const wrong = LoadRecordField(ops, name, field, &entry)) reader.Fail(wrong);
  }
  if (reader.ok()) return entry;
  FreeDecoded(ops, entry);
  return nullptr;
}

// A value gets the encoding that it had, although its size may call for a more compact one: clients
// can see it, and an undo patch may be waiting for it.
Entry* DecodeColdValue(const TypeOps& ops, std::string_view key, const ColdRow& row,
                       const ValueLimits& limits) {
  const auto is_as_before = [&](const Entry& entry) {
    return entry.encoding() == row.encoding && entry.boxed() == row.boxed;
  };
  Entry* const usual = DecodeUnder(ops, key, row, limits);
  if (usual == nullptr || is_as_before(*usual)) return usual;
  ValueLimits unconverted = limits;
  unconverted.set_intset_entries = 0;
  unconverted.stored_form = {.encoding = row.encoding, .boxed = row.boxed};
  ValueLimits expanded = unconverted;
  expanded.hash_listpack_entries = expanded.set_listpack_entries = 0;
  expanded.zset_listpack_entries = 0;
  for (const ValueLimits* other : {&unconverted, &expanded}) {
    Entry* const entry = DecodeUnder(ops, key, row, *other);
    if (entry == nullptr) continue;
    if (is_as_before(*entry)) {
      FreeDecoded(ops, usual);
      return entry;
    }
    FreeDecoded(ops, entry);
  }
  return usual;
}

}  // namespace

ColdCodec RdbColdCodec() {
  return {.encode = EncodeColdValue, .decode = DecodeColdValue};
}

}  // namespace torc
