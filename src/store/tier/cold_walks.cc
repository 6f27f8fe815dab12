// KeyspaceTier: walks over memory and disk together. Both are in the order of hashes, so one position
// serves for both, and a key that moves between them during a scan is still met exactly once.

#include <algorithm>
#include <string>
#include <vector>

#include "store/keyspace.h"
#include "store/tier/keyspace_tier.h"

namespace torc {
namespace {

// The first row from a random hash on would favour those after wide gaps; one of a run hardly does.
constexpr size_t kRandomRun = 32;

bool IsInMemory(const PartitionTable& table, const RowName& name) {
  return static_cast<bool>(
      table.Find(name.hash, [&](const Entry* entry) { return entry->key() == name.key; }));
}

}  // namespace

Status KeyspaceTier::VisitRow(const PartitionTable& table, const RowName& name, const ColdRow& head,
                              const VisitEntry& visit, const ColdWalk& walk) {
  if (IsInMemory(table, name)) return Status::Ok();
  const TypeOps* const ops = (*keyspace_->types_)[static_cast<size_t>(head.type)];
  if (ops == nullptr) return DamagedRow();
  if (!walk.reads_values && ops->kind_name == nullptr) {
    Entry* const stub =
        Entry::New(name.key, {.type = head.type, .expiry_ms = head.facts.expiry_ms});
    visit(*stub);
    Entry::Delete(stub);
    return Status::Ok();
  }
  std::string body;
  std::optional<ColdRow> row = head;
  if (head.value.empty()) {
    TORC_RETURN_IF_ERROR(ReadRow(tier_->store(), name, RowSize::kLarge, &body));
    row = ColdRow::Parse(body);
  }
  Entry* const entry = row ? Decode(name.key, *row) : nullptr;
  if (entry == nullptr) return DamagedRow();
  visit(*entry);
  keyspace_->graveyard().Discard(entry);
  return Status::Ok();
}

void KeyspaceTier::NoteSkipped(const Status& read, const RowName& name, const ColdWalk& walk) {
  if (read.ok()) return;
  tier_->damaged().Note(read, name);
  const bool is_allowed =
      tier_->options().skips_damaged && !walk.needs_all && !IsPassingFailure(read);
  if (walk.failure != nullptr && !is_allowed && !IsPassingFailure(*walk.failure))
    *walk.failure = read;
}

void KeyspaceTier::ScanRows(const ColdTable& cold, HashRange hashes, const VisitHead& visit,
                            const ColdWalk& walk) {
  Status damage;
  const Status scanned = ScanReadableHeads(tier_->store(), cold.id, hashes, visit, &damage);
  NoteSkipped(scanned.ok() ? damage : scanned, {.table = cold.id, .key = {}}, walk);
}

void KeyspaceTier::VisitRows(const ColdTable& cold, const WantedRows& wanted, uint64_t* end,
                             const VisitHead& visit, const ColdWalk& walk) {
  const ColdWindows::Rows ahead = reads_->windows().Use(cold.id, wanted);
  if (ahead.end == 0) {
    ++stats_.blocking_reads;
    const HashRange hashes{wanted.position << kColdPositionShift, (*end << kColdPositionShift) - 1};
    return ScanRows(cold, hashes, visit, walk);
  }
  *end = std::min(*end, ahead.end);
  for (const ColdJob::Item& item : ahead.items) {
    if (item.hash >> kColdPositionShift >= *end) break;
    const std::optional<ColdRow> row = ColdRow::Parse(item.bytes);
    if (!row) NoteSkipped(DamagedRow(), item.name(), walk);
    if (row && !visit(item.name(), *row)) break;
  }
}

// One step of the table in memory says how far to go, unless the disk has many rows before that.
uint64_t KeyspaceTier::Scan(const PartitionTable& table, uint64_t position, const VisitEntry& visit,
                            const ColdWalk& walk) {
  constexpr size_t kRowsPerStep = 32;
  std::vector<const Entry*> in_memory;
  uint64_t end = 0;
  if (!table.empty()) {
    end = table.Scan(position, [&](const Entry* entry) { in_memory.push_back(entry); });
  }
  if (end == 0) end = kColdEndPosition;
  size_t rows = 0;
  uint64_t last = position;
  const auto take = [&](const RowName& name, const ColdRow& head) {
    const uint64_t at = name.hash >> kColdPositionShift;
    if (++rows > kRowsPerStep && at != last) {
      end = at;
      return false;
    }
    last = at;
    NoteSkipped(VisitRow(table, name, head, visit, walk), name, walk);
    return true;
  };
  VisitRows(*table.cold, {.position = position, .with_values = walk.reads_values}, &end, take,
            walk);
  for (const Entry* entry : in_memory) {
    if (keyspace_->HashOf(entry->key()) >> kColdPositionShift < end) visit(*entry);
  }
  return end % kColdEndPosition;
}

void KeyspaceTier::ForEachCold(const PartitionTable& table, const VisitEntry& visit,
                               const ColdWalk& walk) {
  const auto take = [&](const RowName& name, const ColdRow& head) {
    NoteSkipped(VisitRow(table, name, head, visit, walk), name, walk);
    return true;
  };
  ScanRows(*table.cold, {}, take, walk);
}

void KeyspaceTier::Draw(DbIndex db) {
  const Database& database = *keyspace_->Get(db);
  const auto keys_of = [&](size_t table) { return database.tables[table].cold_counts.keys; };
  if (draws_.contains(db) && keys_of(draws_[db].first.value()) > 0) return;
  uint16_t table = 0;
  for (uint64_t at = keyspace_->rng().Below(database.cold_counts.keys); at >= keys_of(table);
       ++table) {
    at -= keys_of(table);
  }
  draws_[db] = {PartitionId(table),
                keys_of(table) <= kRandomRun ? 0 : keyspace_->rng().Below(kColdEndPosition)};
}

bool KeyspaceTier::AwaitsRandom(DbIndex db) {
  const Database* const database = keyspace_->Get(db);
  if (database == nullptr || database->cold_counts.keys == 0) return false;
  Draw(db);
  const auto [partition, position] = draws_[db];
  const uint64_t gap = kColdEndPosition / database->tables[partition.value()].cold_counts.keys;
  const bool may_go_round = position + 2 * kRandomRun * gap > kColdEndPosition;
  const bool waits = reads_->AwaitsRows(db, partition, {.position = position, .count = kRandomRun});
  return (may_go_round && reads_->AwaitsRows(db, partition, {.count = kRandomRun})) || waits;
}

const Entry* KeyspaceTier::RandomCold(DbIndex db, UnixMs now) {
  Draw(db);
  auto [partition, position] = draws_.extract(db).mapped();
  const PartitionTable& table = *keyspace_->TableOf(db, partition);
  size_t left = std::min(kRandomRun, table.cold_counts.keys);
  size_t alive = 0;
  drawn_.reset();
  const auto gather = [&](const RowName& name, const ColdRow& head) {
    if (IsInMemory(table, name)) return true;
    const bool is_alive = !head.facts.has_expiry() || head.facts.expiry_ms >= now.value();
    if (is_alive && keyspace_->rng().Below(++alive) == 0) drawn_.reset(Entry::New(name.key, {}));
    return --left > 0;
  };
  for (int ends = 0; left > 0 && ends < 2; ends += position == 0 ? 1 : 0) {
    uint64_t end = kColdEndPosition;
    VisitRows(*table.cold, {.position = position}, &end, gather, {});
    position = end % kColdEndPosition;
  }
  return drawn_.get();
}

}  // namespace torc
