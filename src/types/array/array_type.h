#pragma once

// Arrays as the values of keys, and on disk (persist/RDB_FORMAT.md).

#include <cstdint>
#include <memory>

#include "store/entry.h"
#include "store/type_ops.h"
#include "types/array/array.h"

namespace torc {

extern const TypeOps kArrayType;

inline ArrayValue& ArrayOf(const Entry& entry) {
  return *static_cast<ArrayValue*>(entry.value_box());
}

// The parts of kArrayType that are in array_codec.cc.
void SaveArray(const Entry& entry, RdbWriter& writer);
int SaveArrayWhole(const Entry& entry, RdbWriter& writer);
LoadedValue LoadArray(uint8_t rdb_type, RdbReader& reader, const ValueLimits& limits);
std::unique_ptr<ClonedValue> CloneArray(const Entry& entry);

}  // namespace torc
