#pragma once

// KeyspaceUsage: counts a keyspace's keys, deadlines and bytes, by database and type. Only ExpiryCount
// includes the keys that are on disk.

#include <algorithm>
#include <vector>

#include "store/database.h"

namespace torc {

class KeyspaceUsage {
 public:
  static constexpr size_t kSlotBytes = 9;  // a slot's share of its bucket at the usual load

  explicit KeyspaceUsage(Keyspace* keyspace) : keyspace_(keyspace) {}

  size_t ExpiryCount(DbIndex db) const;
  // Of all databases, in memory.
  size_t key_count() const;
  size_t expiry_count() const;
  // Bytes of an entry with its value, as MEMORY USAGE counts them (the slot's share included).
  size_t EntryBytes(const Entry& entry) const;
  // The same without a boxed value.
  static size_t InlineBytes(const Entry& entry) { return entry.allocated_bytes() + kSlotBytes; }
  // What packing saves of the entry; 0 for a plain one.
  int64_t SavedBytes(const Entry& entry) const;
  // EntryBytes if it were plain, about: the measure of what it costs to read or send.
  size_t PlainBytes(const Entry& entry) const {
    return EntryBytes(entry) + static_cast<size_t>(std::max<int64_t>(SavedBytes(entry), 0));
  }
  // Bytes of tables (buckets and directories) over all databases, or of one.
  size_t TableBytes() const;
  size_t TableBytes(DbIndex db) const;
  // data_bytes: the allocated bytes (size classes) of entries and values, including flushed ones
  // not yet freed. Figures: the counts of one database, by type. Both are exact between commands.
  size_t data_bytes() const { return data_bytes_; }
  FiguresByType Figures(DbIndex db) const;
  // Part of data_bytes: the OutsizedPart of each value.
  size_t outsized_bytes() const { return outsized_bytes_; }
  const PackedFigures& packed() const { return packed_; }
  // Like Figures, but recomputed from every entry. For tests.
  FiguresByType CountFigures(DbIndex db) const;
  // Counts the bytes of the values written since the last call, whose sizes are now final. Call it
  // after each command.
  void EndWrites() {
    if (!writing_.empty()) CountWritten();
  }

  // For Keyspace and its other components.
  // These remove `entry` from its database's counts, or add it. A boxed value is not counted while
  // it may change, only from the next EndWrites on. So the counts are exact, and no type has to
  // keep its own.
  void CountOut(Database& database, PartitionTable& table, const Entry& entry);
  void CountIn(Database& database, PartitionTable& table, const Entry& entry);
  void NoteWriting(DbIndex db, PartitionId partition, const Entry& entry);
  // Adds a boxed or packed value `times`, which is 1 or -1.
  void AddValue(PartitionTable& table, const Entry& entry, int64_t times);
  // The same key and value have another form.
  void Exchange(PartitionTable& table, const Entry& old, const Entry& entry);
  // These add or subtract the bytes of a whole table.
  void CountIn(const PartitionTable& table) {
    data_bytes_ += table.data_bytes();
    outsized_bytes_ += table.outsized_bytes;
    packed_.Add(table.packed);
  }
  void CountOut(const PartitionTable& table) {
    data_bytes_ -= table.data_bytes();
    outsized_bytes_ -= table.outsized_bytes;
    packed_.Add(table.packed, SIZE_MAX);
  }
  // Registers a new entry whose boxed value is yet to be filled in.
  void NoteNew(PartitionTable* table, const Entry* entry) { writing_.push_back({table, entry}); }
  bool is_writing() const { return !writing_.empty(); }
  // Whether the entry's value may be unfinished.
  bool IsWriting(const Entry& entry) const;

 private:
  // An entry whose boxed value the running command may change. The value is uncounted meanwhile.
  struct Writing {
    PartitionTable* table;
    const Entry* entry;
  };

  void CountWritten();

  Keyspace* keyspace_;
  std::vector<Writing> writing_;
  size_t data_bytes_ = 0;
  size_t outsized_bytes_ = 0;
  PackedFigures packed_;
};

}  // namespace torc
