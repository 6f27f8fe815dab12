#include "store/keyspace_partitions.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "store/keyspace.h"
#include "store/pool/fill_leases.h"
#include "store/tier/keyspace_tier.h"

namespace torc {

void KeyspacePartitions::SetTwin(Keyspace* twin) {
  if (keyspace_->twin_ != nullptr) keyspace_->twin_->twin_ = nullptr;
  keyspace_->twin_ = twin;
  if (keyspace_->twin_ != nullptr) keyspace_->twin_->twin_ = keyspace_;
}

Keyspace* KeyspacePartitions::twin() const {
  return keyspace_->twin_;
}

size_t KeyspacePartitions::database_count() const {
  return keyspace_->databases_.size();
}

PartitionData KeyspacePartitions::TakePartition(PartitionId partition) {
  TORC_CHECK(!keyspace_->usage_.is_writing(), "between commands");
  if (FillLeases* const leases = keyspace_->pools_.fills())
    leases->NoteCleared(std::nullopt, partition);
  keyspace_->pools_.workload().NoteHandedOver(partition);
  PartitionData data;
  for (uint32_t i = 0; i <= keyspace_->databases_.size(); ++i) {
    const DbIndex db = i < keyspace_->databases_.size() ? DbIndex(i) : kSystemDb;
    Database* const database = keyspace_->Get(db);
    if (database == nullptr) continue;
    PartitionTable& table = database->tables[partition.value()];
    database->cold_counts.Subtract(table.cold_counts);
    database->key_count -= table.size();
    database->expiry_count -= table.expiry_count;
    database->parts_deadline_count -= table.parts_deadline_count;
    keyspace_->usage_.CountOut(table);
    keyspace_->pools_.Leave(table);
    PartitionTable taken = std::exchange(table, PartitionTable(keyspace_->options_->hash_seed));
    keyspace_->pools_.Enter(db, partition, table);
    if (taken.has_keys()) data.emplace_back(db, std::move(taken));
  }
  return data;
}

// NOLINTNEXTLINE(performance-unnecessary-value-param): its tables are moved
void KeyspacePartitions::PutPartition(PartitionId partition, PartitionData data) {
  if (!data.empty()) keyspace_->pools_.workload().NoteInherited(partition);
  for (auto& [db, table] : data) {
    Database& database = keyspace_->GetOrMake(db);
    TORC_CHECK(!database.tables[partition.value()].has_keys(), "a partition is in one place");
    TORC_CHECK(
        table.owed_to == nullptr || table.owed_to == keyspace_ || table.owed_to == keyspace_->twin_,
        "a snapshot finds what it lacks");
    database.cold_counts.Add(table.cold_counts);
    database.key_count += table.size();
    database.expiry_count += table.expiry_count;
    database.parts_deadline_count += table.parts_deadline_count;
    keyspace_->usage_.CountIn(table);
    PartitionTable& place = database.tables[partition.value()];
    keyspace_->pools_.Leave(place);
    place = std::move(table);
    keyspace_->pools_.Enter(db, partition, place);
  }
}

// NOLINTNEXTLINE(performance-unnecessary-value-param): its tables are moved
void KeyspacePartitions::DropPartition(PartitionData data) {
  for (auto& [db, table] : data) {
    // Until it is freed, the table counts in this keyspace, or in the one whose snapshot needs it.
    Keyspace& last = table.owed_to != nullptr ? *table.owed_to : *keyspace_;
    last.usage_.CountIn(table);
    last.graveyard_.Bury(std::move(table));
  }
}

size_t KeyspacePartitions::KeyCount(DbIndex db, PartitionId partition) const {
  const PartitionTable* const table = keyspace_->TableOf(db, partition);
  return table == nullptr ? 0 : table->key_count();
}

void KeyspacePartitions::Flush(DbIndex db, PartitionId partition) {
  keyspace_->pools_.NoteCleared(db, partition);
  keyspace_->packing_.NoteCleared(db);
  if (KeyCount(db, partition) == 0) return;
  Database& database = *keyspace_->Get(db);
  PartitionTable& table = database.tables[partition.value()];
  database.cold_counts.Subtract(table.cold_counts);
  database.key_count -= table.size();
  database.expiry_count -= table.expiry_count;
  database.parts_deadline_count -= table.parts_deadline_count;
  keyspace_->pools_.Leave(table);
  keyspace_->undo_.KeepFlushed(db, partition, &table);
  keyspace_->pools_.Enter(db, partition, table);
}

void KeyspacePartitions::Swap(DbIndex a, DbIndex b, PartitionId partition) {
  for (const DbIndex db : {a, b}) {
    keyspace_->pools_.NoteCleared(db, partition);
    keyspace_->packing_.NoteCleared(db);
  }
  if (a == b || KeyCount(a, partition) + KeyCount(b, partition) == 0) return;
  for (const DbIndex db : {a, b}) {
    keyspace_->snapshot_.ShowAll(&keyspace_->GetOrMake(db).tables[partition.value()]);
  }
  PartitionData data = TakePartition(partition);
  for (auto& [db, table] : data) {
    if (db == a || db == b) db = db == a ? b : a;
  }
  PutPartition(partition, std::move(data));
  if (keyspace_->undo_log_ != nullptr) keyspace_->undo_log_->AddSwap(a, b, partition);
}

EntryTable& KeyspacePartitions::TableToSize(DbIndex db, PartitionId partition) {
  return keyspace_->GetOrMake(db).tables[partition.value()];
}

uint64_t KeyspacePartitions::ScanPartition(DbIndex db, PartitionId partition, uint64_t position,
                                           const std::function<void(const Entry&)>& visit,
                                           const ColdWalk& walk, ScanHint* hint) const {
  const PartitionTable* const table = keyspace_->TableOf(db, partition);
  if (table == nullptr) return 0;
  if (table->cold_counts.keys > 0) return keyspace_->tier_->Scan(*table, position, visit, walk);
  const auto visit_entry = [&](Entry* entry) { visit(*entry); };
  if (hint == nullptr || hint->prefix.empty()) return table->Scan(position, visit_entry);
  const auto has_prefix = [prefix = hint->prefix](const Entry* entry) {
    return IsSameKey(entry->key().substr(0, prefix.size()), prefix);
  };
  return table->ScanIf(position, has_prefix, visit_entry, &hint->passed_count);
}

bool KeyspacePartitions::WalkSome(WalkPlace* place, size_t entries_max, const Relocator& visit) {
  while (place->db < keyspace_->databases_.size()) {
    const DbIndex db(static_cast<uint32_t>(place->db));
    const Database* const database = keyspace_->databases_[place->db].get();
    if (database == nullptr || place->partition >= database->tables.size()) {
      *place = {.db = place->db + 1, .partition = 0, .hash = 0};
      continue;
    }
    if (entries_max == 0) return true;
    const auto segment = database->tables[place->partition].SegmentAt(place->hash);
    if (!segment) {
      *place = {.db = place->db, .partition = place->partition + 1, .hash = 0};
      continue;
    }
    segment.Relocate([&](Entry* entry) { return visit(db, entry); });
    entries_max -= std::min(entries_max, std::max<size_t>(segment.size(), 1));
    place->hash = segment.last_hash() + 1;
    if (place->hash == 0) ++place->partition;
  }
  *place = {};
  return false;
}

void KeyspacePartitions::PrefetchAdopt(DbIndex db, const KeyRef& key) const {
  if (const EntryTable* table = keyspace_->TableOf(db, key.partition))
    table->PrefetchInsert(key.hash);
}

}  // namespace torc
