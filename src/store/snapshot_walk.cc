#include "store/snapshot_walk.h"

#include <algorithm>
#include <array>

#include "base/check.h"
#include "base/prefetch.h"
#include "store/keyspace.h"

namespace torc {

void SnapshotWalk::Begin(SnapshotVisitor* visitor) {
  TORC_CHECK(!walk_.under_way, "one snapshot at a time");
  walk_ = {.under_way = true, .visitor = visitor, .databases = {}, .partition = 0, .hash = 0};
  keyspace_->NoteWhoIsShownWrites();
  // The walk takes databases from the back, so this order visits them in ascending order.
  for (size_t i = keyspace_->databases_.size() + 1; i-- > 0;) {
    const DbIndex db =
        i < keyspace_->databases_.size() ? DbIndex(static_cast<uint32_t>(i)) : kSystemDb;
    Database* const database = keyspace_->Get(db);
    if (database == nullptr) continue;
    walk_.databases.emplace_back(db, database);
    for (PartitionTable& table : database->tables) {
      TORC_CHECK(table.owed_to == nullptr, "twins begin their snapshots together");
      if (table.empty()) continue;
      table.mark = !table.mark;
      table.owed_to = keyspace_;
      table.snapshot_db = db;
    }
  }
}

void SnapshotWalk::Show(const PartitionTable& table, Entry* entry) {
  SnapshotVisitor* const visitor = table.owed_to->snapshot_.walk_.visitor;
  if (visitor != nullptr && !entry->is_backed()) visitor->Visit(table.snapshot_db, *entry);
  entry->set_mark(table.mark);
}

void SnapshotWalk::ShowAll(PartitionTable* table) {
  if (table->owed_to == nullptr) return;
  table->ForEach([&](Entry* entry) {
    if (entry->mark() != table->mark) Show(*table, entry);
  });
  table->owed_to = nullptr;
}

// Returns the table at the walk's position, in whichever keyspace it is now; null if it is not
// owed.
PartitionTable* SnapshotWalk::OwedTable() const {
  const auto& [db, database] = walk_.databases.back();
  PartitionTable* table = &database->tables[walk_.partition];
  if (table->owed_to != keyspace_ && keyspace_->twin_ != nullptr) {
    const PartitionId partition(static_cast<uint16_t>(walk_.partition));
    table = keyspace_->twin_->TableOf(db, partition);
    // The table may have moved back here, into the replacement of a database flushed meanwhile.
    if (table == nullptr || table->owed_to != keyspace_) table = keyspace_->TableOf(db, partition);
  }
  return table != nullptr && table->owed_to == keyspace_ ? table : nullptr;
}

// Visits a segment's unvisited entries and returns how many entries it looked at. Stops early if
// the visitor is full; the segment is then scanned again.
size_t SnapshotWalk::VisitSegment(const PartitionTable& table,
                                  const EntryTable::SegmentView& segment) {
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
      if (walk_.visitor != nullptr && walk_.visitor->full()) break;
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

bool SnapshotWalk::Advance(size_t entries_max) {
  if (!walk_.under_way) return false;
  while (!walk_.databases.empty()) {
    const Database& database = *walk_.databases.back().second;
    if (walk_.partition == database.tables.size()) {
      walk_.databases.pop_back();
      walk_.partition = 0;
      keyspace_->graveyard_.BuryPassed();
      continue;
    }
    if (entries_max == 0) return true;
    PartitionTable* const table = OwedTable();
    if (table == nullptr) {
      walk_.hash = 0;
      ++walk_.partition;
      continue;
    }
    const auto segment = table->SegmentAt(walk_.hash);
    const size_t looked_at = segment ? VisitSegment(*table, segment) : 0;
    if (walk_.visitor != nullptr && walk_.visitor->full()) return true;
    entries_max -= std::min(entries_max, looked_at);
    walk_.hash = segment ? segment.last_hash() + 1 : 0;
    if (walk_.hash != 0) continue;
    table->owed_to = nullptr;
    ++walk_.partition;
  }
  while (!walk_.flushed.empty()) {
    const std::shared_ptr<PartitionTable> table = walk_.flushed.back().lock();
    walk_.flushed.pop_back();
    if (table == nullptr) continue;
    ShowAll(table.get());
    return true;
  }
  walk_ = {};
  keyspace_->NoteWhoIsShownWrites();
  return false;
}

bool SnapshotWalk::Needs(const Database* database) const {
  return std::any_of(walk_.databases.begin(), walk_.databases.end(),
                     [=](const auto& left) { return left.second == database; });
}

}  // namespace torc
