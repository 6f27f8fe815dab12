#pragma once

// SnapshotWalk: visits all entries as they were at one instant, while writes continue.
//
// The idea: each entry has a one-bit mark, and so has its table. Between snapshots they are equal.
// A snapshot begins by flipping the tables' marks. New entries get the new mark, so the entries
// whose mark differs are exactly those that existed at that instant and have not been visited yet.
// The walk goes through each table in hash order and marks the entries it visits. Before a write
// changes or removes an entry whose mark differs, it passes the entry to the visitor. That is the
// whole cost to a write, and while no snapshot is under way it is one branch.
//
// So nothing depends on where an entry is stored: segments may split, merge and displace entries
// during the walk. An entry that moves into the part already walked has been visited, or is new.
// Any other is reached, since its hash does not change.
//
// A flushed database is kept until the walk has passed it, and swapped databases are identified by
// their address. An abandoned snapshot keeps marking entries without a visitor, because the next
// snapshot needs equal marks.
//
// A table is *owed* to a snapshot until all its entries are visited. It stays owed if it moves to
// the twin keyspace because the node's role changes: writes there still pass its entries to the
// visitor, and the walk looks for it there.
//
// Keys that have a row in the disk tier at that instant are not visited: they are in the store's own
// snapshot (persist/cold_export.h).
//
// Considered and refused: versions per segment, where a write saves the whole segment first. A
// write would pay for up to 500 neighbours, however large, and all code that splits or merges
// segments, or lends a slot to a neighbour, would have to handle versions.

#include <memory>
#include <utility>
#include <vector>

#include "store/database.h"
#include "store/snapshot_visitor.h"

namespace torc {

class SnapshotWalk {
 public:
  explicit SnapshotWalk(Keyspace* keyspace) : keyspace_(keyspace) {}

  // Starts a snapshot. `visitor`, which must outlive it, gets each entry that exists now, exactly
  // once and with its current value, whatever happens to it later. Only one snapshot may run at a
  // time.
  void Begin(SnapshotVisitor* visitor);
  // Advances by about `entries_max` entries. Returns true while there are more.
  bool Advance(size_t entries_max);
  // Stops calling the visitor. Advance must still be called until it returns false.
  void Abandon() { walk_.visitor = nullptr; }
  bool under_way() const { return walk_.under_way; }
  bool is_behind() const { return walk_.visitor != nullptr && walk_.visitor->is_behind(); }

  // For Keyspace and its other components.
  // Visits and marks an entry of a table that is owed to a snapshot of this keyspace or its twin.
  static void Show(const PartitionTable& table, Entry* entry);
  // Visits all unvisited entries of a table that is about to leave its database.
  static void ShowAll(PartitionTable* table);
  // Whether a database that is flushed must be kept because the snapshot has not passed it.
  bool Needs(const Database* database) const;
  // Adds `database`, whose only table is an owed one, to the end of the walk.
  void AddOwed(DbIndex db, Database* database) {
    walk_.databases.insert(walk_.databases.begin(), {db, database});
  }
  // An owed table that is flushed, but may be put back. If it is still there at the end of the walk,
  // it is visited then.
  void AddOwed(std::weak_ptr<PartitionTable> table) { walk_.flushed.push_back(std::move(table)); }

 private:
  struct Walk {
    bool under_way = false;
    SnapshotVisitor* visitor = nullptr;                    // null: abandoned
    std::vector<std::pair<DbIndex, Database*>> databases;  // remaining; the last is the current
    size_t partition = 0;                                  // within the current database
    uint64_t hash = 0;  // all entries of that table with lower hashes have been visited
    std::vector<std::weak_ptr<PartitionTable>> flushed{};
  };

  PartitionTable* OwedTable() const;
  size_t VisitSegment(const PartitionTable& table, const EntryTable::SegmentView& segment);

  Keyspace* keyspace_;
  Walk walk_;
};

}  // namespace torc
