#pragma once

// Vector sets as the values of keys, and on disk (persist/RDB_FORMAT.md). An entry's box is a
// VectorSet.

#include <cstdint>
#include <memory>

#include "store/entry.h"
#include "store/type_ops.h"

namespace torc {

class VectorSet;

extern const TypeOps kVectorSetType;

inline VectorSet& VectorSetOf(const Entry& entry) {
  return *static_cast<VectorSet*>(entry.value_box());
}

// The parts of kVectorSetType that are in vector_set_codec.cc.
bool IsVectorSetModule(uint64_t id);
void SaveVectorSet(const Entry& entry, RdbWriter& writer);
LoadedValue LoadVectorSet(uint8_t rdb_type, RdbReader& reader, const ValueLimits& limits);
std::unique_ptr<ClonedValue> CloneVectorSet(const Entry& entry);

}  // namespace torc
