// Snapshots: a walk over all entries of one instant while writes go on.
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

#include <algorithm>
#include <array>
#include <utility>

#include "base/check.h"
#include "base/prefetch.h"
#include "store/keyspace.h"

namespace torc {

void Keyspace::BeginSnapshot(SnapshotVisitor* visitor) {
  TORC_CHECK(!snapshot_.under_way, "one snapshot at a time");
  snapshot_ = {.under_way = true, .visitor = visitor, .databases = {}, .partition = 0, .hash = 0};
  NoteWhoIsShownWrites();
  // The walk takes the last first: databases in ascending order.
  for (size_t i = databases_.size(); i-- > 0;) {
    Database* const database = databases_[i].get();
    if (database == nullptr) continue;
    const DbIndex db(static_cast<uint32_t>(i));
    snapshot_.databases.emplace_back(db, database);
    for (PartitionTable& table : database->tables) {
      TORC_CHECK(table.owed_to == nullptr, "twins begin their snapshots together");
      if (table.empty()) continue;
      table.mark = !table.mark;
      table.owed_to = this;
      table.snapshot_db = db;
    }
  }
}

void Keyspace::NoteWhoIsShownWrites() {
  const bool walks = snapshot_.under_way || (twin_ != nullptr && twin_->snapshot_.under_way);
  writes_are_shown_ = walks || undo_ != nullptr;
  if (twin_ != nullptr) twin_->writes_are_shown_ = walks || twin_->undo_ != nullptr;
}

void Keyspace::Show(const PartitionTable& table, Entry* entry) {
  SnapshotVisitor* const visitor = table.owed_to->snapshot_.visitor;
  if (visitor != nullptr) visitor->Visit(table.snapshot_db, *entry);
  entry->set_mark(table.mark);
}

[[gnu::noinline]] void Keyspace::ShowBeforeWrite(DbIndex db, PartitionId partition, Entry* entry) {
  const PartitionTable& table = *TableOf(db, partition);
  if (table.owed_to != nullptr && entry->mark() != table.mark) Show(table, entry);
  if (undo_ != nullptr && !undo_->Covers(entry)) ImageOf(db, partition, *entry);
}

// The table at the walk's place, wherever it is now; null if the snapshot lacks nothing of it.
PartitionTable* Keyspace::OwedTable() const {
  const auto& [db, database] = snapshot_.databases.back();
  PartitionTable* table = &database->tables[snapshot_.partition];
  if (table->owed_to != this && twin_ != nullptr) {
    const PartitionId partition(static_cast<uint16_t>(snapshot_.partition));
    table = twin_->TableOf(db, partition);
    // It may have come back to a database that was flushed meanwhile.
    if (table == nullptr || table->owed_to != this) table = TableOf(db, partition);
  }
  return table != nullptr && table->owed_to == this ? table : nullptr;
}

// Shows the entries of a segment that were not; returns how many it looked at. Stops in the middle
// when the visitor is full: the segment is then looked through again.
size_t Keyspace::VisitSegment(const PartitionTable& table, const EntryTable::SegmentView& segment) {
  // A segment that can be split has no more entries than this.
  constexpr size_t kEntriesMax = 576;
  constexpr size_t kTogether = 32;
  std::array<Entry*, kEntriesMax> entries;
  size_t count = 0;
  size_t looked_at = 0;
  const auto show = [&] {
    for (size_t i = 0; i < count; ++i) {
      if (i % kTogether == 0) FetchBlocks<Entry>({&entries[i], std::min(count - i, kTogether)});
      if (entries[i]->mark() == table.mark) continue;
      if (snapshot_.visitor != nullptr && snapshot_.visitor->full()) break;
      Show(table, entries[i]);
    }
    looked_at += count;
    count = 0;
  };
  segment.ForEach([&](Entry* entry) {
    if (count == kEntriesMax) show();
    entries[count++] = entry;
  });
  show();
  return looked_at;
}

bool Keyspace::AdvanceSnapshot(size_t entries_max) {
  if (!snapshot_.under_way) return false;
  while (!snapshot_.databases.empty()) {
    const Database& database = *snapshot_.databases.back().second;
    if (snapshot_.partition == database.tables.size()) {
      snapshot_.databases.pop_back();
      snapshot_.partition = 0;
      BuryPassed();
      continue;
    }
    if (entries_max == 0) return true;
    PartitionTable* const table = OwedTable();
    if (table == nullptr) {
      snapshot_.hash = 0;
      ++snapshot_.partition;
      continue;
    }
    const auto segment = table->SegmentAt(snapshot_.hash);
    const size_t looked_at = segment ? VisitSegment(*table, segment) : 0;
    if (snapshot_.visitor != nullptr && snapshot_.visitor->full()) return true;
    entries_max -= std::min(entries_max, looked_at);
    snapshot_.hash = segment ? segment.last_hash() + 1 : 0;
    if (snapshot_.hash != 0) continue;
    table->owed_to = nullptr;
    ++snapshot_.partition;
  }
  snapshot_ = {};
  NoteWhoIsShownWrites();
  return false;
}

bool Keyspace::SnapshotNeeds(const Database* database) const {
  return std::any_of(snapshot_.databases.begin(), snapshot_.databases.end(),
                     [=](const auto& left) { return left.second == database; });
}

// Flushed databases that the walk has passed may go now.
void Keyspace::BuryPassed() {
  for (auto& database : kept_) {
    if (SnapshotNeeds(database.get())) continue;
    graveyard_.push_back(std::move(database));
  }
  std::erase(kept_, nullptr);
}

}  // namespace torc
