#pragma once

// HashTemplates: Redis 8.10 stores the field names that many hashes share only once (RDB_FORMAT.md).
// Torc reads such a hash as an ordinary one, and never writes a template.

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "persist/rdb_reader.h"
#include "store/type_ops.h"

namespace torc {

class HashTemplates {
 public:
  // What a byte means in a file or payload of this version.
  static bool IsOpcode(int version, uint8_t byte);
  // As RdbTypeIn, but a hash with a template counts as an ordinary one.
  static uint8_t PlainTypeOf(int version, uint8_t byte);

  // Behind the opcode.
  void ReadTemplate(RdbReader& reader);
  // As TypeOps::load, for a value with or without a template. `ops` are those of its PlainTypeOf.
  LoadedValue Load(int version, uint8_t byte, RdbReader& reader, const TypeOps& ops,
                   const ValueLimits& limits) const;

 private:
  using Texts = std::vector<std::string>;

  LoadedValue LoadHash(uint8_t type, RdbReader& reader, const TypeOps& hash,
                       const ValueLimits& limits) const;
  // Empty, and the reader has failed, if there is no such template.
  const Texts& FieldsOf(uint64_t id, RdbReader& reader) const;

  std::map<uint64_t, Texts> fields_;  // by id
};

}  // namespace torc
