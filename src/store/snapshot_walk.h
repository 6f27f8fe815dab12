#pragma once

// SnapshotWalk: a walk over all entries of one instant while writes go on.
//
// The idea: each entry has a mark, one bit, and so has its table. Between snapshots they are all
// equal. A snapshot begins by turning the tables' marks over: now the entries that it has not
// seen are those whose mark differs, and they are all that were there at that instant, as new
// entries get the new mark. The walk visits table after table in the order of hashes and marks what
// it has shown. A write shows the entry it is about to change or remove first, if its mark differs;
// that is the whole price of a write, and while no snapshot is under way it is one branch.
//
// So nothing depends on where an entry stands: segments may split, merge and displace entries while
// the walk passes. An entry that moved behind the walk was shown before, or is new. One that stays
// is met, since its hash does not change.
//
// A database that is flushed is kept until the walk has passed it, and swapped databases are known
// by their address. A snapshot that is given up goes on marking in silence, because the next one
// needs equal marks.
//
// A table that moves to the twin keyspace, because a cluster's node changes its role, stays owed to
// the snapshot: writes there show its entries, and the walk looks for it there.
//
// Considered and refused: versions per segment, where a write saves the whole segment first. It
// makes a write pay for up to 500 neighbours, however large, and must be thought of wherever a
// segment splits, merges or lends a slot to its neighbour.

#include <utility>
#include <vector>

#include "store/database.h"
#include "store/snapshot_visitor.h"

namespace torc {

class SnapshotWalk {
 public:
  explicit SnapshotWalk(Keyspace* keyspace) : keyspace_(keyspace) {}

  // From now on Advance shows the visitor, which must outlive the snapshot, each entry that
  // is there now, exactly once and as it is now, whatever happens to it meanwhile. One snapshot at
  // a time.
  void Begin(SnapshotVisitor* visitor);
  // Goes on by about `entries_max` entries; true while there are more.
  bool Advance(size_t entries_max);
  // The visitor is shown nothing any more. Advance must still be called until it is false.
  void Abandon() { walk_.visitor = nullptr; }
  bool under_way() const { return walk_.under_way; }

  // For Keyspace and its other parts.
  // Shows an entry of a table that is owed to some snapshot, of this keyspace or of its twin.
  static void Show(const PartitionTable& table, Entry* entry);
  // All that it lacks of a table which is about to leave its database.
  static void ShowAll(PartitionTable* table);
  // Whether a database that is flushed must be kept because the snapshot has not passed it.
  bool Needs(const Database* database) const;
  // A table that is owed has become the only one of `database`: the walk comes there last.
  void AddOwed(DbIndex db, Database* database) {
    walk_.databases.insert(walk_.databases.begin(), {db, database});
  }

 private:
  struct Walk {
    bool under_way = false;
    SnapshotVisitor* visitor = nullptr;                    // null: abandoned
    std::vector<std::pair<DbIndex, Database*>> databases;  // left; the walk is in the last one
    size_t partition = 0;                                  // where in it
    uint64_t hash = 0;  // all entries of that table with lower hashes were shown
  };

  PartitionTable* OwedTable() const;
  size_t VisitSegment(const PartitionTable& table, const EntryTable::SegmentView& segment);

  Keyspace* keyspace_;
  Walk walk_;
};

}  // namespace torc
