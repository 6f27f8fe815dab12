#pragma once

// KeyspaceUsage: counts a keyspace's keys, deadlines and bytes, by database and type.

#include <vector>

#include "store/database.h"

namespace torc {

class KeyspaceUsage {
 public:
  explicit KeyspaceUsage(Keyspace* keyspace) : keyspace_(keyspace) {}

  size_t ExpiryCount(DbIndex db) const;
  size_t key_count() const;  // of all databases
  // Bytes of an entry with its value, as MEMORY USAGE counts them (the slot's share included).
  size_t EntryBytes(const Entry& entry) const;
  // Bytes of tables (buckets and directories) over all databases, or of one.
  size_t TableBytes() const;
  size_t TableBytes(DbIndex db) const;
  // Bytes of entries and their values (size classes), flushed ones that wait included; those of
  // one database, by type. Exact between commands.
  size_t data_bytes() const { return data_bytes_; }
  FiguresByType Figures(DbIndex db) const;
  // The same, counted anew by looking at each entry: for tests.
  FiguresByType CountFigures(DbIndex db) const;
  // What commands have written since the last call is as large now as it will be: the bytes of
  // these values are counted. To be called after each command.
  void EndWrites() {
    if (!writing_.empty()) CountWritten();
  }

  // For Keyspace and its other parts.
  // `entry` leaves or enters the counts of its database. A boxed value counts from the next
  // EndWrites on, not while it may change: so figures are exact, and no type keeps any.
  void CountOut(Database& database, PartitionTable& table, const Entry& entry);
  void CountIn(Database& database, PartitionTable& table, const Entry& entry);
  void NoteWriting(DbIndex db, PartitionId partition, const Entry& entry);
  void AddValueBytes(PartitionTable& table, const Entry& entry, size_t bytes);
  // A whole table comes or goes.
  void CountIn(const PartitionTable& table) { data_bytes_ += table.data_bytes(); }
  void CountOut(const PartitionTable& table) { data_bytes_ -= table.data_bytes(); }
  // A new entry whose boxed value is yet to be filled in.
  void NoteNew(PartitionTable* table, const Entry* entry) { writing_.push_back({table, entry}); }
  bool is_writing() const { return !writing_.empty(); }

 private:
  // Entries with boxed values that the command under way may change: their values do not count.
  struct Writing {
    PartitionTable* table;
    const Entry* entry;
  };

  void CountWritten();

  Keyspace* keyspace_;
  std::vector<Writing> writing_;
  size_t data_bytes_ = 0;
};

}  // namespace torc
