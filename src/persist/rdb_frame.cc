#include "persist/rdb_frame.h"

#include <algorithm>
#include <vector>

#include "base/crc.h"
#include "base/text.h"
#include "persist/rdb_format.h"
#include "persist/rdb_writer.h"
#include "torc/version.h"

namespace torc {

void WriteRdbHeader(const RdbHeader& header, std::span<Keyspace* const> shards, Buffer* out) {
  const bool is_own = header.dialect == RdbDialect::kOwn;
  out->Append(header.dialect == RdbDialect::kValkey
                  ? Format("VALKEY%03d", kRdbVersionValkey)
                  : Format("REDIS%04d", is_own ? kRdbVersionWritten : kRdbVersionOfDeadlines));
  RdbWriter writer(out);
  writer.Aux("redis-ver", kRedisVersion);
  writer.Aux("redis-bits", 64);
  writer.Aux("ctime", header.unix_s);
  writer.Aux("used-mem", static_cast<int64_t>(header.used_memory_bytes));
  if (!header.stream_id.empty()) {
    writer.Aux("repl-stream-db", int64_t{header.stream_db});
    writer.Aux("repl-id", header.stream_id);
    writer.Aux("repl-offset", static_cast<int64_t>(header.stream_position));
  }
  writer.Aux("aof-base", header.aof_base ? 1 : 0);
  writer.Aux("torc-ver", kTorcVersion);
  if (!header.pools.empty()) writer.Aux("torc-pools", header.pools);
  for (const std::string& index : header.indexes) writer.Aux("torc-index", index);
  for (const std::string& function : header.functions) {
    writer.U8(static_cast<uint8_t>(RdbOpcode::kFunction2));
    writer.String(function);
  }
  std::vector<DbIndex> databases;
  for (const Keyspace* shard : shards) {
    const std::vector<DbIndex> more = shard->NonEmptyDatabases();
    databases.insert(databases.end(), more.begin(), more.end());
  }
  std::sort(databases.begin(), databases.end());
  databases.erase(std::unique(databases.begin(), databases.end()), databases.end());
  for (const DbIndex db : databases) {
    uint64_t keys = 0;
    uint64_t expiries = 0;
    for (const Keyspace* shard : shards) {
      keys += shard->KeyCount(db);
      expiries += shard->usage().ExpiryCount(db);
    }
    writer.U8(static_cast<uint8_t>(RdbOpcode::kSelectDb));
    writer.Length(db.value());
    writer.U8(static_cast<uint8_t>(RdbOpcode::kResizeDb));
    writer.Length(keys);
    writer.Length(expiries);
  }
}

void WriteRdbFooter(const uint64_t* checksum, Buffer* out) {
  constexpr auto kEnd = static_cast<char>(RdbOpcode::kEof);
  out->Append({&kEnd, 1});
  const uint64_t sum = checksum == nullptr ? 0 : Crc64(*checksum, {&kEnd, 1});
  StoreLe(out->Reserve(sizeof(sum)), sum);
  out->Commit(sizeof(sum));
}

}  // namespace torc
