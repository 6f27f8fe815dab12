#include "store/key_expiry.h"

#include <algorithm>
#include <array>
#include <span>
#include <string>
#include <vector>

#include "store/keyspace.h"

namespace torc {
namespace {

bool HasDeadlines(const Database& database) {
  return database.expiry_count > 0 || database.parts_deadline_count > 0;
}

}  // namespace

[[gnu::noinline]] FoundEntry KeyExpiry::FindDue(DbIndex db, const KeyRef& key, UnixMs now) {
  const FoundEntry found = keyspace_->Peek(db, key);
  if (!found) return {};
  if (found.entry->ExpiredAt(now)) {
    if (!expiry_suspended_ && !keyspace_->locks_.IsLocked(key.hash)) {
      keyspace_->pools_.NoteExpiring(db, key.partition, *found.entry);
      keyspace_->BeforeWrite(db, key.partition, found.entry);
      EmitExpired(db, key.text);
      keyspace_->Remove(db, key, found);
    }
    return {};
  }
  if (expiry_suspended_ || keyspace_->locks_.IsLocked(key.hash)) return found;
  ExpireParts(db, key.partition, found.entry, now, SIZE_MAX);
  if (keyspace_->ops(*found.entry).length(*found.entry) > 0) return found;
  keyspace_->Remove(db, key, found);
  return {};
}

void KeyExpiry::EmitExpired(DbIndex db, std::string_view key) {
  ++keyspace_->stats_.expired_keys;
  if (keyspace_->pools_.active()) ++keyspace_->pools_.Of(db, key).stats.expired_keys;
  if (!keyspace_->feed_->active()) return;
  const std::array<std::string_view, 2> args = {"DEL", key};
  const KeyEvent event{EventClass::kExpired, "expired", key, db};
  keyspace_->feed_->EmitUnit(
      {.db = db, .args = args, .events = {&event, 1}, .cause = Cause::kExpiry, .client = {}});
}

size_t KeyExpiry::ExpireParts(DbIndex db, PartitionId partition, Entry* entry, UnixMs now,
                              size_t parts_max) {
  keyspace_->BeforeWrite(db, partition, entry);
  std::vector<std::string> parts;
  const TypeOps& type = keyspace_->ops(*entry);
  const size_t count = type.take_due_parts(entry, now, parts_max, [&](std::string_view part) {
    if (keyspace_->feed_->active()) parts.emplace_back(part);
  });
  keyspace_->stats_.expired_parts += count;
  if (parts.empty()) return count;
  const TypeOps::PartsExpiry& told = type.parts_expiry;
  std::vector<std::string_view> args = {told.command, entry->key()};
  args.insert(args.end(), parts.begin(), parts.end());
  const auto named =
      std::span<const std::string_view>(args).last(told.event_names_parts ? parts.size() : 0);
  const std::array<KeyEvent, 2> events = {
      KeyEvent{told.event_class, told.event, entry->key(), db, named},
      KeyEvent{EventClass::kGeneric, "del", entry->key(), db}};
  const size_t event_count = type.length(*entry) == 0 ? 2 : 1;
  keyspace_->feed_->EmitUnit({.db = db,
                              .args = args,
                              .events = std::span(events).first(event_count),
                              .cause = Cause::kExpiry,
                              .client = {}});
  return count;
}

size_t KeyExpiry::SweepTable(DbIndex db, PartitionId partition, UnixMs now, size_t* budget) {
  Database& database = *keyspace_->Get(db);
  PartitionTable& table = database.tables[partition.value()];
  size_t removed = 0;
  const auto decide = [&](Entry* entry) {
    if (keyspace_->locks_.IsLocked(*entry)) return EntryTable::Visit::kKeep;
    if (entry->ExpiredAt(now)) return EntryTable::Visit::kErase;
    if (!entry->PartsDueAt(now)) return EntryTable::Visit::kKeep;
    const size_t parts = ExpireParts(db, partition, entry, now, std::max<size_t>(*budget, 1));
    *budget -= std::min(*budget, parts);
    if (keyspace_->ops(*entry).length(*entry) == 0) return EntryTable::Visit::kErase;
    keyspace_->usage_.EndWrites();
    return EntryTable::Visit::kKeep;
  };
  const auto drop = [&](Entry* entry) {
    keyspace_->BeforeWrite(db, partition, entry);
    // If the entry goes because its last part expired, ExpireParts has already emitted the effect.
    if (entry->ExpiredAt(now)) {
      keyspace_->pools_.NoteExpiring(db, partition, *entry);
      EmitExpired(db, entry->key());
      ++keyspace_->stats_.expired_by_sweep;
    }
    keyspace_->usage_.CountOut(database, table, *entry);
    keyspace_->graveyard_.Discard(entry);
    ++removed;
  };
  while (*budget > 0 && table.least_rank() < static_cast<uint64_t>(now.value()) &&
         !Spares(partition)) {
    const size_t visited = table.VisitLowest(*budget, decide, drop);
    *budget -= std::min(*budget, std::max<size_t>(visited, 1));
  }
  return removed;
}

size_t KeyExpiry::SweepExpired(UnixMs now, size_t entries_max) {
  if (expiry_suspended_ || keyspace_->databases_.empty()) return 0;
  size_t removed = 0;
  size_t budget = entries_max;
  const auto partition_count = static_cast<size_t>(keyspace_->options_->partition_count);
  const size_t table_count = keyspace_->databases_.size() * partition_count;
  for (size_t i = 0; i < table_count && budget > 0; ++i) {
    const size_t at = (sweep_next_ + i) % table_count;
    const DbIndex db(static_cast<uint32_t>(at / partition_count));
    Database* database = keyspace_->Get(db);
    if (database == nullptr || !HasDeadlines(*database)) continue;
    removed +=
        SweepTable(db, PartitionId(static_cast<uint16_t>(at % partition_count)), now, &budget);
    // The next sweep begins where this one ran out, so that no table starves.
    if (budget == 0) sweep_next_ = at;
  }
  return removed;
}

int64_t KeyExpiry::SweepLagMs(UnixMs now) const {
  int64_t lag_ms = 0;
  for (const auto& database : keyspace_->databases_) {
    if (database == nullptr || !HasDeadlines(*database)) continue;
    for (size_t i = 0; i < database->tables.size(); ++i) {
      const uint64_t rank = database->tables[i].least_rank();
      if (rank == kNoRank) continue;
      const int64_t table_lag_ms = now.value() - static_cast<int64_t>(rank);
      if (table_lag_ms > lag_ms && !Spares(PartitionId(static_cast<uint16_t>(i))))
        lag_ms = table_lag_ms;
    }
  }
  return lag_ms;
}

}  // namespace torc
