#pragma once

// Sizes tables for a bulk load, a slice at a time: making room for a hundred million keys takes a
// second, during which a loading server must still answer.

#include <cstddef>
#include <cstdint>
#include <vector>

#include "store/keyspace.h"

namespace torc {

// Keyspaces with a disk tier are left as they are, since most of their keys may go to disk.
// A keyspace must outlive the work that is planned for it.
class TableSizing {
 public:
  // Plans room for so many keys, if the table is empty.
  void Reserve(Keyspace* keyspace, DbIndex db, PartitionId partition, size_t key_count);
  // Plans room in each table for `factor` times its present keys.
  void ReserveTimes(Keyspace* keyspace, double factor);
  // Plans to release the room that was not needed.
  void Trim(Keyspace* keyspace);

  bool has_work() const { return !plans_.empty(); }
  // Does about a millisecond of the planned work.
  void Step();

 private:
  struct Plan {
    Keyspace* keyspace = nullptr;
    DbIndex db;
    PartitionId partition;
    size_t key_count = 0;  // 0: the table is to be trimmed
    uint64_t next_hash = 0;
  };

  std::vector<Plan> plans_;
};

}  // namespace torc
