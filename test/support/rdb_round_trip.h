#pragma once

// A shard's data through an RDB file in memory, for fuzz targets.

#include <string>
#include <string_view>

#include "base/check.h"
#include "persist/rdb_frame.h"
#include "persist/rdb_loader.h"
#include "persist/snapshot_producer.h"
#include "support/test_shard.h"

namespace torc {

// Does not verify the checksum, and keeps expired keys.
inline Status LoadRdbBytes(std::string_view bytes, Shard& shard) {
  RdbReader reader(bytes);
  RdbLoader loader(&reader, shard.services().process->types, &shard.keyspace(),
                   [&](PartitionId partition) -> Keyspace& {
                     return shard.services().process->dataset->Owner(partition);
                   },
                   {.verify_checksum = false, .keep_expired = true, .now = shard.now()});
  while (loader.Step(7)) {
  }
  return loader.status();
}

inline std::string SavedRdbBytes(Keyspace& keyspace) {
  Buffer out;
  Keyspace* const shards[] = {&keyspace};
  WriteRdbHeader({}, shards, &out);
  SnapshotProducer producer(&keyspace, {});
  while (producer.Step(100)) {
  }
  out.Append(producer.TakeBytes().view());
  WriteRdbFooter(nullptr, &out);
  return std::string(out.view());
}

// Aborts unless a shard with other partitions and another hash seed loads the same data.
inline void CheckRdbRoundTrip(Shard& shard) {
  TestShard second({.partition_count = 3, .hash_seed = 9}, &shard.clock());
  const Status loaded = LoadRdbBytes(SavedRdbBytes(shard.keyspace()), second.shard());
  TORC_CHECK(loaded.ok(), loaded.message().c_str());
  TORC_CHECK(shard.keyspace().Digest() == second.shard().keyspace().Digest(),
             "a reload changes nothing");
}

}  // namespace torc
