#pragma once

// JSON documents as the values of keys, and on disk (persist/RDB_FORMAT.md). An entry's box is the
// chunk of a JsonValue.

#include <cstdint>
#include <memory>

#include "store/entry.h"
#include "store/type_ops.h"
#include "types/json/json.h"
#include "types/json/json_bytes.h"

namespace torc {

inline JsonChunk* JsonChunkOf(const Entry& entry) {
  return static_cast<JsonChunk*>(entry.value_box());
}

// The parts of kJsonType that are in json_codec.cc.
bool IsJsonModule(uint64_t id);
void SaveJson(const Entry& entry, RdbWriter& writer);
LoadedValue LoadJson(uint8_t rdb_type, RdbReader& reader, const ValueLimits& limits);
std::unique_ptr<ClonedValue> CloneJson(const Entry& entry);

}  // namespace torc
