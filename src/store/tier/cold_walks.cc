// KeyspaceTier: walks over memory and disk together. Both are in the order of hashes, so one position
// serves for both, and a key that moves between them during a scan is still met exactly once.

#include <algorithm>
#include <string>
#include <vector>

#include "store/keyspace.h"
#include "store/tier/keyspace_tier.h"

namespace torc {
namespace {

constexpr int kPositionShift = 64 - kTablePositionBits;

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

void KeyspaceTier::EndWalk(const Status& status, const ColdWalk& walk) {
  if (status.ok()) return;
  if (walk.failure == nullptr) Tier::StopFor(status);
  tier_->NoteUnreadable(status);
  *walk.failure = status;
}

// One step of the table in memory says how far to go, unless the disk has many rows before that.
uint64_t KeyspaceTier::Scan(const PartitionTable& table, uint64_t position, const VisitEntry& visit,
                            const ColdWalk& walk) {
  constexpr size_t kRowsPerStep = 32;
  std::vector<const Entry*> in_memory;
  uint64_t next = 0;
  if (!table.empty()) {
    next = table.Scan(position, [&](const Entry* entry) { in_memory.push_back(entry); });
  }
  size_t rows = 0;
  uint64_t last = position;
  Status visited;
  const HashRange hashes{.first = position << kPositionShift, .last = (next << kPositionShift) - 1};
  const Status scanned = ScanHeads(tier_->store(), table.cold->id, hashes,
                                   [&](const RowName& name, const ColdRow& head) {
                                     const uint64_t at = name.hash >> kPositionShift;
                                     if (++rows > kRowsPerStep && at != last) {
                                       next = at;
                                       return false;
                                     }
                                     last = at;
                                     visited = VisitRow(table, name, head, visit, walk);
                                     return visited.ok();
                                   });
  EndWalk(scanned.ok() ? visited : scanned, walk);
  for (const Entry* entry : in_memory) {
    if (next == 0 || keyspace_->HashOf(entry->key()) >> kPositionShift < next) visit(*entry);
  }
  return next;
}

void KeyspaceTier::ForEachCold(const PartitionTable& table, const VisitEntry& visit,
                               const ColdWalk& walk) {
  Status visited;
  const Status scanned =
      ScanHeads(tier_->store(), table.cold->id, {}, [&](const RowName& name, const ColdRow& head) {
        visited = VisitRow(table, name, head, visit, walk);
        return visited.ok();
      });
  EndWalk(scanned.ok() ? visited : scanned, walk);
}

// The first row from a random hash on would favour those after wide gaps; one of a run hardly does.
const Entry* KeyspaceTier::LoadRandom(DbIndex db, PartitionId partition) {
  constexpr size_t kRun = 32;
  const PartitionTable& table = *keyspace_->TableOf(db, partition);
  std::vector<std::string> keys;
  const auto gather = [&](const RowName& name, const ColdRow& /*head*/) {
    if (!IsInMemory(table, name)) keys.emplace_back(name.key);
    return keys.size() < kRun;
  };
  const uint64_t from = keyspace_->rng().Next() | 1;
  Status read = ScanHeads(tier_->store(), table.cold->id, {.first = from}, gather);
  if (read.ok() && keys.size() < kRun) {
    read = ScanHeads(tier_->store(), table.cold->id, {.last = from - 1}, gather);
  }
  if (read.ok() && !keys.empty()) {
    const auto loaded = Load(db, keyspace_->Ref(keys[keyspace_->rng().Below(keys.size())]));
    if (loaded.ok()) return loaded->entry;
    read = loaded.status();
  }
  if (!read.ok()) tier_->NoteUnreadable(read);
  return nullptr;
}

}  // namespace torc
