// Partitions as a whole: they leave one keyspace for another when a node's role changes. And the
// images of an UndoLog, by which changes that a group never agreed on are taken back.

#include <utility>

#include "base/check.h"
#include "store/keyspace.h"
#include "store/undo_copies.h"

namespace torc {

void Keyspace::SetTwin(Keyspace* twin) {
  if (twin_ != nullptr) twin_->twin_ = nullptr;
  twin_ = twin;
  if (twin_ != nullptr) twin_->twin_ = this;
}

Keyspace::PartitionData Keyspace::TakePartition(PartitionId partition) {
  TORC_CHECK(writing_.empty(), "between commands");
  PartitionData data;
  for (uint32_t i = 0; i < databases_.size(); ++i) {
    Database* const database = databases_[i].get();
    if (database == nullptr) continue;
    PartitionTable& table = database->tables[partition.value()];
    database->key_count -= table.size();
    database->expiry_count -= table.expiry_count;
    database->parts_deadline_count -= table.parts_deadline_count;
    data_bytes_ -= table.data_bytes();
    PartitionTable taken = std::exchange(table, PartitionTable(options_->hash_seed));
    if (!taken.empty()) data.emplace_back(DbIndex(i), std::move(taken));
  }
  return data;
}

void Keyspace::PutPartition(PartitionId partition, PartitionData data) {
  for (auto& [db, table] : data) {
    Database& database = GetOrMake(db);
    TORC_CHECK(database.tables[partition.value()].empty(), "a partition is in one place");
    TORC_CHECK(table.owed_to == nullptr || table.owed_to == this || table.owed_to == twin_,
               "a snapshot finds what it lacks");
    database.key_count += table.size();
    database.expiry_count += table.expiry_count;
    database.parts_deadline_count += table.parts_deadline_count;
    data_bytes_ += table.data_bytes();
    database.tables[partition.value()] = std::move(table);
  }
}

void Keyspace::DropPartition(PartitionData data) {
  for (auto& [db, table] : data) {
    // Until it is freed it counts here, or where a snapshot still needs it.
    Keyspace& last = table.owed_to != nullptr ? *table.owed_to : *this;
    last.data_bytes_ += table.data_bytes();
    last.Bury(std::move(table));
  }
}

// The table's entries are in data_bytes_ already.
void Keyspace::Bury(PartitionTable table) {
  if (table.empty()) return;
  auto database = std::make_unique<Database>();
  database->counts_as_lazy = true;
  database->key_count = table.size();
  graveyard_keys_ += table.size();
  const bool is_owed = table.owed_to != nullptr;
  if (is_owed) {
    snapshot_.databases.insert(snapshot_.databases.begin(), {table.snapshot_db, database.get()});
  }
  database->tables.push_back(std::move(table));
  (is_owed ? kept_ : graveyard_).push_back(std::move(database));
}

size_t Keyspace::KeyCount(DbIndex db, PartitionId partition) const {
  const EntryTable* const table = TableOf(db, partition);
  return table == nullptr ? 0 : table->size();
}

void Keyspace::SetUndo(UndoLog* undo) {
  undo_ = undo;
  NoteWhoIsShownWrites();
}

void Keyspace::ImageOf(DbIndex db, PartitionId partition, const Entry& entry) {
  // A value whose last part has just expired is no value: its key is about to go.
  if (entry.has_parts_deadline() && ops(entry).length(entry) == 0) {
    return undo_->AddAbsent(db, partition, entry.key(), &entry);
  }
  undo_->AddEntry(db, partition, &entry, SharingCopy(*this, entry, entry.expiry_ms()));
}

UndoLog* Keyspace::BeforePatch(DbIndex db, PartitionId partition, Entry* entry) {
  UndoLog* const undo = std::exchange(undo_, nullptr);
  BeforeWrite(db, partition, entry);
  undo_ = undo;
  return undo != nullptr && !undo->Covers(entry) ? undo : nullptr;
}

void Keyspace::Flush(DbIndex db, PartitionId partition) {
  if (KeyCount(db, partition) == 0) return;
  Database& database = *Get(db);
  PartitionTable& table = database.tables[partition.value()];
  database.key_count -= table.size();
  database.expiry_count -= table.expiry_count;
  database.parts_deadline_count -= table.parts_deadline_count;
  KeepFlushed(db, partition, &table);
}

void Keyspace::KeepFlushed(DbIndex db, PartitionId partition, PartitionTable* table) {
  if (table->owed_to != nullptr) {
    table->ForEach([&](Entry* entry) {
      if (entry->mark() != table->mark) Show(*table, entry);
    });
    table->owed_to = nullptr;
  }
  if (table->empty()) return;
  undo_->AddTable(db, partition, std::exchange(*table, PartitionTable(options_->hash_seed)));
}

// A database that was flushed while changes may be taken back: each table is an image.
void Keyspace::KeepFlushed(DbIndex db, std::unique_ptr<Database> database) {
  const bool needed = SnapshotNeeds(database.get());
  for (size_t i = 0; i < database->tables.size(); ++i) {
    KeepFlushed(db, PartitionId(static_cast<uint16_t>(i)), &database->tables[i]);
  }
  // The walk of a snapshot knows it by its address.
  if (needed) kept_.push_back(std::move(database));
}

void Keyspace::UndoOne(UndoImage& image) {
  if (image.kind == UndoImage::Kind::kTable) {
    // What came into being after the flush has images of its own, which were behind this one.
    // Its bytes still count where it was flushed.
    Keyspace& flushed = twin_ != nullptr && twin_->undo_ != nullptr ? *twin_ : *this;
    flushed.data_bytes_ -= image.table->data_bytes();
    PartitionData data;
    data.emplace_back(image.db, std::move(*image.table));
    return PutPartition(image.partition, std::move(data));
  }
  const KeyRef key = Ref(image.key_text());
  const Found found = Peek(image.db, key);
  TORC_CHECK(image.patch == nullptr || found, "a patch has its key");
  if (image.kind == UndoImage::Kind::kExpiry) {
    SetExpiry(image.db, key, found, image.patch->expiry_ms);
  } else if (image.kind == UndoImage::Kind::kBytes) {
    BeforeWrite(image.db, key.partition, found.entry);
    ops(*found.entry).restore_bytes(found.entry, *image.patch);
  } else {
    if (found) Remove(image.db, key, found);
    if (image.entry != nullptr) Adopt(image.db, key, std::exchange(image.entry, nullptr));
  }
  EndWrites();
}

void Keyspace::Undo(std::vector<UndoImage> images) {
  UndoLog* const undo = std::exchange(undo_, nullptr);
  NoteWhoIsShownWrites();
  for (size_t i = images.size(); i-- > 0;) UndoOne(images[i]);
  SetUndo(undo);
}

void Keyspace::Forget(std::vector<UndoImage> images) {
  for (UndoImage& image : images) {
    if (image.entry != nullptr) FreeEntry(std::exchange(image.entry, nullptr));
    if (image.table != nullptr) Bury(std::move(*image.table));
  }
}

}  // namespace torc
