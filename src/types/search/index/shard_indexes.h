#pragma once

// ShardIndexes: the indexes of one shard, and the tables that they follow (shard_index.h). Only the
// shard's thread uses it, or one that has borrowed the shard.

#include <cstdint>
#include <map>
#include <memory>
#include <vector>

#include "ds/partition_set.h"
#include "store/keyspace.h"
#include "types/search/index/shard_index.h"

namespace torc {

class ShardIndexes {
 public:
  // `partitions`: those of the shard. The keyspace must outlive all calls but the destructor's.
  ShardIndexes(Keyspace* keyspace, PartitionSet partitions);
  ~ShardIndexes();
  ShardIndexes(const ShardIndexes&) = delete;
  ShardIndexes& operator=(const ShardIndexes&) = delete;

  enum class Existing : uint8_t { kScanned, kLeftOut };  // the keys that are there
  void Add(const std::shared_ptr<const IndexSpec>& spec, Existing existing);
  void Drop(const IndexSpec& spec);
  ShardIndex& Of(const IndexSpec& spec);

  Keyspace& keyspace() const { return *keyspace_; }
  const PartitionSet& partitions() const { return partitions_; }
  // The keys of a partition that is added are scanned, like those of a table that was replaced.
  void AddPartition(PartitionId partition);
  void RemovePartition(PartitionId partition);

  // Finds out which tables hold these partitions of a database. It holds until the keyspace changes.
  void FindTables(DbIndex db, const PartitionSet& partitions);
  // After FindTables: whether the partition is scanned, and whether the backlog is written and all
  // hashes of which a field has expired are read again. If not, they do some microseconds of the work.
  bool IsScanned(ShardIndex& index, PartitionId partition, UnixMs now);
  bool IsRefreshed(ShardIndex& index, UnixMs now);
  // Null if the key is not there.
  const Entry* EntryOf(DbIndex db, PartitionId partition, std::string_view key) const;
  EntryTable::Sought Seek(DbIndex db, PartitionId partition, std::string_view key) const;

  // Background work until `is_over()`; true if there is more. With `is_full` nothing is scanned.
  bool Work(const std::function<bool()>& is_over, bool is_full);
  // As ShardIndex::LookAtBuild, and notes the result in IndexSpec::stalled_shards.
  bool LookAtBuild(ShardIndex& index, int64_t now_ms);
  // Call it after Work. Returns an index whose build is stalled; null if there is none.
  const IndexSpec* LookAtBuilds(int64_t now_ms);
  // An estimate, of all its indexes.
  uint64_t size_bytes() const;

 private:
  class Watch;
  struct Place {
    std::shared_ptr<Watch> watch;  // null: there is no table
    Keyspace* keyspace = nullptr;  // that had the table at the last FindTables
  };
  struct Database {
    std::vector<std::unique_ptr<ShardIndex>> indexes;
    std::vector<Place> places;  // by partition
  };

  void FindTable(DbIndex db, Database& database, PartitionId partition);
  void Attach(Database& database, PartitionId partition, PartitionTable* table);
  bool WorkOn(ShardIndex& index, const std::function<bool()>& is_over, bool is_full);

  Keyspace* keyspace_;
  PartitionSet partitions_;
  std::map<DbIndex, Database> databases_;  // those with indexes
  std::vector<std::unique_ptr<ShardIndex>> dropped_;
  uint32_t last_serial_ = 0;
};

}  // namespace torc
