#pragma once

// What the rest of the system knows of sketches.

#include <cstdint>
#include <memory>

#include "store/entry.h"
#include "store/type_ops.h"
#include "types/sketch/sketch_bytes.h"

namespace torc {

inline SketchKind SketchKindOf(const Entry& entry) {
  return static_cast<SketchKind>(entry.encoding());
}
inline PagedBytes& SketchBytesOf(const Entry& entry) {
  return *static_cast<PagedBytes*>(entry.value_box());
}

extern const TypeOps kSketchType;

// --- On disk (sketch_codec.cc)

void SaveSketch(const Entry& entry, RdbWriter& writer);
LoadedValue LoadSketch(uint8_t rdb_type, RdbReader& reader, const ValueLimits& limits);
std::unique_ptr<ClonedValue> CloneSketch(const Entry& entry);

}  // namespace torc
