#pragma once

// What stands around the records of an RDB file: magic and version, fields about its making, how
// many keys each database has, the end and the checksum.

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/buffer.h"
#include "store/keyspace.h"

namespace torc {

struct RdbHeader {
  int64_t unix_s = 0;
  uint64_t used_memory_bytes = 0;
  bool aof_base = false;                    // the file is the base of an append-only log
  std::vector<std::string> functions = {};  // the sources of all libraries
  std::vector<std::string> indexes = {};    // the definitions of all indexes
  std::string pools = {};                   // their rules; empty: there are none
  // The place in a history of changes that the file stands at, and the database selected there.
  std::string stream_id = {};  // empty: there is none
  uint64_t stream_position = 0;
  uint32_t stream_db = 0;
  RdbDialect dialect = RdbDialect::kOwn;
};

// Magic, fields, and for each database of these shards its number of keys and of expiries. To be
// called at the instant of the snapshot.
void WriteRdbHeader(const RdbHeader& header, std::span<Keyspace* const> shards, Buffer* out);
// The end mark and the checksum: of all bytes before it, the mark included; 0 says "not summed".
inline constexpr size_t kRdbFooterBytes = 9;
// `checksum`: CRC64 of all bytes before the footer; null: the file has none.
void WriteRdbFooter(const uint64_t* checksum, Buffer* out);

}  // namespace torc
