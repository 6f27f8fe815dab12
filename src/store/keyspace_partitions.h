#pragma once

// KeyspacePartitions: a keyspace's partitions as whole tables. They are sized, walked, and move to
// another keyspace when a node's role changes.

#include <functional>

#include "store/database.h"

namespace torc {

class KeyspacePartitions {
 public:
  explicit KeyspacePartitions(Keyspace* keyspace) : keyspace_(keyspace) {}

  // The keyspace of this thread that partitions move to and from; null: none.
  void SetTwin(Keyspace* twin);
  PartitionData TakePartition(PartitionId partition);  // O(databases), as are the next two
  void PutPartition(PartitionId partition, PartitionData data);
  void DropPartition(PartitionData data);         // its memory goes in slices, from Reclaim
  void Flush(DbIndex db, PartitionId partition);  // only while there is an UndoLog
  void Swap(DbIndex a, DbIndex b, PartitionId partition);
  size_t KeyCount(DbIndex db, PartitionId partition) const;
  // Flushes of whole databases so far: each may be the end of a table that TableOf has returned.
  uint64_t flush_count() const { return flush_count_; }
  void NoteFlush() { ++flush_count_; }

  // Where many keys are known to come: makes room, in all partitions, for `factor` times as many as
  // there are (a long step, for start-up), and gives back what they did not need.
  void ReserveTimes(double factor);
  void TrimTables();
  // Before many Adopts: makes room in a partition that is empty.
  void Reserve(DbIndex db, PartitionId partition, size_t key_count);
  // Fetches what an Adopt will write.
  void PrefetchAdopt(DbIndex db, const KeyRef& key) const;

  // Visits some keys of a partition from `position` on in hash order; returns where to go on, 0 at
  // the end. Every key present throughout a full walk is visited at least once. Expired keys are
  // visited too.
  uint64_t ScanPartition(DbIndex db, PartitionId partition, uint64_t position,
                         const std::function<void(const Entry&)>& visit) const;

  // A walk that may be interrupted for any time: for those who look after what lies there, not for
  // those who need it as it was at one instant (snapshot_walk.h).
  struct WalkPlace {
    size_t db = 0;
    size_t partition = 0;
    uint64_t hash = 0;
  };
  // Where an entry is now: the visitor may have moved it in memory, but changes nothing else.
  using Relocator = std::function<Entry*(DbIndex db, Entry* entry)>;
  // Shows the entries of the next segments from `place` on, `entries_max` or a segment more, and
  // returns whether there are more; at the end `place` is the beginning again. An entry that is
  // there during a whole walk is shown, perhaps twice if databases are swapped meanwhile.
  bool WalkSome(WalkPlace* place, size_t entries_max, const Relocator& visit);

 private:
  Keyspace* keyspace_;
  uint64_t flush_count_ = 0;
};

}  // namespace torc
