#include "store/keyspace_usage.h"

#include "base/check.h"
#include "store/keyspace.h"
#include "store/packing/packed_entry.h"

namespace torc {
namespace {

// Searches from the back: a command usually removes an entry that it has just touched.
template <typename List>
auto FindWriting(List& writing, const Entry& entry) {
  auto at = writing.end();
  while (at != writing.begin()) {
    if ((--at)->entry == &entry) return at;
  }
  return writing.end();
}

[[gnu::noinline]] void CountInPool(PartitionTable& table, const Entry& entry, int64_t keys) {
  table.census->Count(entry, {keys, entry.has_expiry() ? keys : 0,
                              keys * static_cast<int64_t>(entry.allocated_bytes())});
}

}  // namespace

void KeyspaceUsage::CountIn(Database& database, PartitionTable& table, const Entry& entry) {
  ++database.key_count;
  if (entry.has_expiry()) {
    ++database.expiry_count;
    ++table.expiry_count;
  }
  if (entry.has_parts_deadline()) {
    ++database.parts_deadline_count;
    ++table.parts_deadline_count;
  }
  TypeFigures& figures = table.by_type[static_cast<size_t>(entry.type())];
  ++figures.key_count;
  const size_t bytes = entry.allocated_bytes();
  figures.entry_bytes += bytes;
  data_bytes_ += bytes;
  if (table.census != nullptr) [[unlikely]]
    CountInPool(table, entry, 1);
}

void KeyspaceUsage::CountOut(Database& database, PartitionTable& table, const Entry& entry) {
  --database.key_count;
  if (entry.has_expiry()) {
    --database.expiry_count;
    --table.expiry_count;
  }
  if (entry.has_parts_deadline()) {
    --database.parts_deadline_count;
    --table.parts_deadline_count;
  }
  TypeFigures& figures = table.by_type[static_cast<size_t>(entry.type())];
  --figures.key_count;
  const size_t bytes = entry.allocated_bytes();
  figures.entry_bytes -= bytes;
  data_bytes_ -= bytes;
  if (table.census != nullptr) [[unlikely]]
    CountInPool(table, entry, -1);
  if (!entry.is_boxed_or_packed()) return;
  if (table.observer != nullptr) [[unlikely]]
    table.observer->OnRemoved(entry);
  const auto writing = FindWriting(writing_, entry);
  if (writing == writing_.end()) {
    AddValue(table, entry, -1);
  } else {
    *writing = writing_.back();
    writing_.pop_back();
  }
}

void KeyspaceUsage::Exchange(PartitionTable& table, const Entry& old, const Entry& entry) {
  const size_t growth = entry.allocated_bytes() - old.allocated_bytes();
  table.by_type[static_cast<size_t>(entry.type())].entry_bytes += growth;
  data_bytes_ += growth;
  if (table.census != nullptr) table.census->Count(entry, {.bytes = static_cast<int64_t>(growth)});
  if (const auto writing = FindWriting(writing_, old); writing != writing_.end()) {
    TORC_CHECK(entry.boxed(), "only a collection changes its form while it is written");
    writing->entry = &entry;
    return;
  }
  if (entry.is_boxed_or_packed()) AddValue(table, entry, 1);
  if (old.is_boxed_or_packed()) AddValue(table, old, -1);
}

int64_t KeyspaceUsage::SavedBytes(const Entry& entry) const {
  if (!entry.is_packed()) return 0;
  return static_cast<int64_t>(PlainBytesOf(entry) + kSlotBytes - EntryBytes(entry));
}

void KeyspaceUsage::AddValue(PartitionTable& table, const Entry& entry, int64_t times) {
  const size_t outside_bytes = keyspace_->ops(entry).outside_bytes(entry);
  const size_t bytes = static_cast<size_t>(times) * outside_bytes;
  if (entry.is_packed()) [[unlikely]] {
    const PackedFigures one{1, PlainBytesOf(entry), entry.allocated_bytes() + outside_bytes};
    table.packed.Add(one, static_cast<size_t>(times));
    packed_.Add(one, static_cast<size_t>(times));
    if (table.census != nullptr)
      table.census->Count(entry, {.saved_bytes = times * SavedBytes(entry)});
  }
  table.by_type[static_cast<size_t>(entry.type())].value_bytes += bytes;
  data_bytes_ += bytes;
  const int64_t outsized = OutsizedPart(static_cast<int64_t>(bytes));
  if (outsized != 0) [[unlikely]] {
    table.outsized_bytes += static_cast<size_t>(outsized);
    outsized_bytes_ += static_cast<size_t>(outsized);
  }
  if (table.census != nullptr) [[unlikely]]
    table.census->Count(entry, {.bytes = static_cast<int64_t>(bytes), .outsized_bytes = outsized});
}

[[gnu::noinline]] void KeyspaceUsage::NoteWriting(DbIndex db, PartitionId partition,
                                                  const Entry& entry) {
  if (FindWriting(writing_, entry) != writing_.end()) return;
  PartitionTable& table = keyspace_->Get(db)->tables[partition.value()];
  AddValue(table, entry, -1);
  writing_.push_back({&table, &entry});
  if (table.observer != nullptr) [[unlikely]]
    table.observer->OnWriting(entry);
}

bool KeyspaceUsage::IsWriting(const Entry& entry) const {
  return FindWriting(writing_, entry) != writing_.end();
}

void KeyspaceUsage::CountWritten() {
  for (const Writing& writing : writing_) {
    AddValue(*writing.table, *writing.entry, 1);
    if (writing.table->observer != nullptr) [[unlikely]]
      writing.table->observer->OnWritten(*writing.entry);
  }
  writing_.clear();
}

size_t KeyspaceUsage::EntryBytes(const Entry& entry) const {
  return InlineBytes(entry) + (entry.boxed() ? keyspace_->ops(entry).outside_bytes(entry) : 0);
}

size_t KeyspaceUsage::TableBytes() const {
  size_t total = 0;
  for (uint32_t db = 0; db < keyspace_->databases_.size(); ++db) total += TableBytes(DbIndex(db));
  return total;
}

size_t KeyspaceUsage::TableBytes(DbIndex db) const {
  const Database* const database = keyspace_->Get(db);
  if (database == nullptr) return 0;
  size_t total = sizeof(Database);
  for (const PartitionTable& table : database->tables) total += sizeof(table) + table.size_bytes();
  return total;
}

FiguresByType KeyspaceUsage::Figures(DbIndex db) const {
  const Database* const database = keyspace_->Get(db);
  FiguresByType by_type;
  if (database == nullptr) return by_type;
  for (const PartitionTable& table : database->tables) {
    if (!table.empty()) AddFigures(table.by_type, &by_type);
  }
  return by_type;
}

FiguresByType KeyspaceUsage::CountFigures(DbIndex db) const {
  FiguresByType by_type;
  const Database* const database = keyspace_->Get(db);
  if (database == nullptr) return by_type;
  for (const PartitionTable& table : database->tables) {
    table.ForEach([&](const Entry* entry) {
      TypeFigures& figures = by_type[static_cast<size_t>(entry->type())];
      ++figures.key_count;
      figures.entry_bytes += entry->allocated_bytes();
      figures.value_bytes += keyspace_->ops(*entry).outside_bytes(*entry);
    });
  }
  return by_type;
}

size_t KeyspaceUsage::ExpiryCount(DbIndex db) const {
  const Database* database = keyspace_->Get(db);
  return database == nullptr ? 0 : database->expiry_count + database->cold_counts.expiries;
}

size_t KeyspaceUsage::expiry_count() const {
  size_t count = 0;
  for (const auto& database : keyspace_->databases_)
    count += database == nullptr ? 0 : database->expiry_count;
  return count;
}

size_t KeyspaceUsage::key_count() const {
  size_t count = 0;
  for (const auto& database : keyspace_->databases_)
    count += database == nullptr ? 0 : database->key_count;
  return count;
}

}  // namespace torc
