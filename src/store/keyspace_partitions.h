#pragma once

// KeyspacePartitions: operations on a keyspace's partitions as whole tables: sizing them, walking
// them, and moving them to another keyspace when the node's role changes.

#include <functional>

#include "store/database.h"
#include "torc/status.h"

namespace torc {

// How a walk visits keys that are on disk. It blocks while they are read, and their entries die when
// the visitor returns.
struct ColdWalk {
  // False: an entry may lack its value. It has its key, its deadline and what TypeNameOf needs.
  bool reads_values = true;
  // Gets the error if the walk has passed over keys that cannot be read.
  Status* failure = nullptr;
  // Whether `failure` gets it also for the keys that tier-skip-damaged-keys lets a walk leave out.
  bool needs_all = false;
};

// Lets a scan pass over keys that do not begin with the prefix. It may visit some all the same.
struct ScanHint {
  std::string_view prefix;
  size_t passed_count = 0;
};

class KeyspacePartitions {
 public:
  explicit KeyspacePartitions(Keyspace* keyspace) : keyspace_(keyspace) {}

  // Sets the twin: the other keyspace on this thread, which partitions move to and from. May be
  // null.
  void SetTwin(Keyspace* twin);
  Keyspace* twin() const;
  PartitionData TakePartition(PartitionId partition);  // O(databases), as are the next two
  void PutPartition(PartitionId partition, PartitionData data);
  void DropPartition(PartitionData data);         // Reclaim frees its memory in slices
  void Flush(DbIndex db, PartitionId partition);  // only while there is an UndoLog
  void Swap(DbIndex a, DbIndex b, PartitionId partition);
  size_t KeyCount(DbIndex db, PartitionId partition) const;
  // No database from this one on has been used.
  size_t database_count() const;
  // The number of database flushes so far. Each may invalidate a table returned by TableOf.
  uint64_t flush_count() const { return flush_count_; }
  void NoteFlush() { ++flush_count_; }

  // For TableSizing, which adds and removes no key. Makes the database if there is none.
  EntryTable& TableToSize(DbIndex db, PartitionId partition);
  // Prefetches the memory that Adopt will write.
  void PrefetchAdopt(DbIndex db, const KeyRef& key) const;

  // Visits some keys of a partition in hash order, starting at `position`. Returns the next
  // position, or 0 at the end. Every key present throughout a full scan is visited at least once.
  // Expired keys are visited too.
  uint64_t ScanPartition(DbIndex db, PartitionId partition, uint64_t position,
                         const std::function<void(const Entry&)>& visit, const ColdWalk& walk = {},
                         ScanHint* hint = nullptr) const;

  // The cursor of a walk that may pause for any length of time. Such a walk suits maintenance; for
  // a point-in-time view see snapshot_walk.h.
  struct WalkPlace {
    size_t db = 0;
    size_t partition = 0;
    uint64_t hash = 0;
  };
  // A visitor that returns the entry's address. It may move the entry in memory, but must change
  // nothing else.
  using Relocator = std::function<Entry*(DbIndex db, Entry* entry)>;
  // Visits the entries in memory of the next segments from `place` on, at most one segment beyond
  // `entries_max`. Returns whether there are more; at the end it resets `place` to the start. An
  // entry present throughout a walk is visited, perhaps twice if databases are swapped meanwhile.
  bool WalkSome(WalkPlace* place, size_t entries_max, const Relocator& visit);

 private:
  Keyspace* keyspace_;
  uint64_t flush_count_ = 0;
};

}  // namespace torc
