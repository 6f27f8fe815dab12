#pragma once

// Streams for the rest of the system: the type's table, and its forms on disk.

#include <memory>

#include "store/type_ops.h"

namespace torc {

class StreamValue;

extern const TypeOps kStreamType;
// What an entry of this type holds.
StreamValue& StreamOf(const Entry& entry);

// --- stream_codec.cc
uint8_t StreamRdbType(const Entry& entry);
void SaveStream(const Entry& entry, RdbWriter& writer);
std::unique_ptr<ClonedValue> CloneStream(const Entry& entry);
void SaveStreamBeside(const Entry& entry, RdbWriter& writer);
int SaveStreamWhole(const Entry& entry, RdbWriter& writer);
// --- stream_load.cc
LoadedValue LoadStream(uint8_t rdb_type, RdbReader& reader, const ValueLimits& limits);
const char* LoadStreamBeside(Entry* entry, std::string_view value);

}  // namespace torc
