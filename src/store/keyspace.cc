#include "store/keyspace.h"

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "base/check.h"
#include "base/key_slot.h"
#include "store/tier/keyspace_tier.h"

namespace torc {
namespace {

inline FoundEntry FindIn(const EntryTable& table, const KeyRef& key) {
  const auto slot =
      table.Find(key.hash, [&](const Entry* entry) { return IsSameKey(entry->key(), key.text); });
  if (!slot) return {};
  return {slot, slot.entry()};
}

// The look-up of another key may have brought that one into memory since, and moved this one's slot.
EntryTable::Slot SlotNow(const PartitionTable& table, const KeyRef& key, const FoundEntry& found) {
  if (table.cold == nullptr) [[likely]]
    return found.slot;
  return table.Find(key.hash, [&](const Entry* entry) { return entry == found.entry; });
}

[[gnu::noinline]] void ShowNewKey(KeyspaceTier* tier, UndoLog* undo, DbIndex db, const KeyRef& key,
                                  const Entry* entry) {
  if (tier != nullptr && !entry->is_backed()) tier->RemoveUnreadable(db, key);
  if (undo != nullptr) undo->AddAbsent(db, key.partition, key.text, entry);
}

void EmitNew(EffectFeed* feed, DbIndex db, std::string_view key) {
  if (feed->new_keys() != nullptr) return feed->new_keys()->OnNewKey(db, key);
  const KeyEvent event{EventClass::kNew, "new", key, db};
  feed->EmitUnit(
      {.db = db, .args = {}, .events = {&event, 1}, .cause = Cause::kCommand, .client = {}});
}

}  // namespace

Keyspace::Keyspace(const KeyspaceOptions* options, const TypeTable* types, EffectFeed* feed)
    : options_(options),
      types_(types),
      feed_(feed),
      access_clock_(&options->access, options->hash_seed + 1),
      rng_(options->hash_seed + 2) {}

Keyspace::~Keyspace() {
  pools_.ForgoFills();
  packing_.Forgo();
  databases_.push_back(std::move(system_));
  graveyard_.FreeAll(databases_);
}

KeyRef Keyspace::Ref(std::string_view key) const {
  // With one partition the slot need not be computed.
  const int partition_count = options_->partition_count;
  return {key, HashBytes(key, options_->hash_seed),
          partition_count == 1 ? PartitionId(0) : PartitionOf(KeySlot(key), partition_count)};
}

Database* Keyspace::Get(DbIndex db) const {
  if (db.value() < databases_.size()) [[likely]]
    return databases_[db.value()].get();
  return db == kSystemDb ? system_.get() : nullptr;
}

Database& Keyspace::GetOrMake(DbIndex db) {
  if (Database* const known = Get(db)) [[likely]]
    return *known;
  if (db != kSystemDb && db.value() >= databases_.size()) databases_.resize(db.value() + 1);
  auto& database = db == kSystemDb ? system_ : databases_[db.value()];
  database = std::make_unique<Database>();
  database->tables.reserve(static_cast<size_t>(options_->partition_count));
  for (int i = 0; i < options_->partition_count; ++i) {
    pools_.Enter(db, PartitionId(static_cast<uint16_t>(i)),
                 database->tables.emplace_back(options_->hash_seed));
  }
  return *database;
}

PartitionTable* Keyspace::TableOf(DbIndex db, PartitionId partition) const {
  Database* database = Get(db);
  return database == nullptr ? nullptr : &database->tables[partition.value()];
}

const TypeOps& Keyspace::ops(const Entry& entry) const {
  const TypeOps* ops = (*types_)[static_cast<size_t>(entry.type())];
  TORC_CHECK(ops != nullptr, "an entry's type is registered");
  return entry.is_packed() ? ops->of_packed() : *ops;
}

// Flattened because nearly every command runs this, and calls would be half of its instructions.
[[gnu::flatten]] Keyspace::Found Keyspace::Peek(DbIndex db, const KeyRef& key) const {
  const PartitionTable* const table = TableOf(db, key.partition);
  if (table == nullptr) return {};
  const Found found = FindIn(*table, key);
  if (found.slot || table->cold == nullptr) [[likely]]
    return found;
  return tier_->LoadOrMiss(db, key);
}

[[gnu::flatten]] FoundEntry PeekInMemory(const Keyspace& keyspace, DbIndex db, const KeyRef& key) {
  const PartitionTable* const table = keyspace.TableOf(db, key.partition);
  return table == nullptr ? FoundEntry() : FindIn(*table, key);
}

// Flattened because every command runs this: it makes no call unless something has expired.
[[gnu::flatten]] Keyspace::Found Keyspace::Find(DbIndex db, const KeyRef& key, UnixMs now) {
  const auto [slot, entry] = Peek(db, key);
  if (entry != nullptr && (entry->ExpiredAt(now) || entry->PartsDueAt(now))) [[unlikely]]
    return expiry_.FindDue(db, key, now);
  return {slot, entry};
}

[[gnu::noinline]] Entry* Keyspace::Put(DbIndex db, const KeyRef& key, Found found,
                                       const Entry::Shape& shape) {
  if (found) BeforeWrite(db, key.partition, found.entry);
  if (found && found.entry->boxed()) graveyard_.FreeValue(found.entry);
  return Reshape(db, key, found, shape);
}

Entry* Keyspace::Reshape(DbIndex db, const KeyRef& key, Found found, const Entry::Shape& shape) {
  Database& database = GetOrMake(db);
  PartitionTable& table = database.tables[key.partition.value()];
  if (found) BeforeWrite(db, key.partition, found.entry);
  // While expiry is suspended, an expired entry may still be in the table. It is removed first, so
  // that the key is not there twice.
  if (!found && expiry_.is_suspended() && database.expiry_count > 0) [[unlikely]] {
    if (const Found expired = Peek(db, key)) {
      expiry_.EmitExpired(db, key.text);
      Remove(db, key, expired);
    }
  }
  Entry* entry = Entry::New(key.text, shape);
  entry->set_mark(table.mark);
  usage_.CountIn(database, table, *entry);
  if (entry->is_boxed_or_packed()) usage_.NoteNew(&table, entry);
  if (s3_fifo_.active()) [[unlikely]]
    pools_.RankArrival(db, key, entry, found.entry);
  if (found) {
    usage_.CountOut(database, table, *found.entry);
    table.Replace(SlotNow(table, key, found), entry);
    Entry::Delete(found.entry);
  } else {
    found.slot = table.Insert(key.hash, entry);
    if (writes_are_shown_) [[unlikely]]
      ShowNewKey(tier_.get(), undo_log_, db, key, entry);
    if (feed_->announce_new_keys()) [[unlikely]]
      EmitNew(feed_, db, key.text);
  }
  if (entry->has_expiry()) table.NoteRank(key.hash, static_cast<uint64_t>(shape.expiry_ms));
  pools_.workload().NoteWritten(db, key, *entry, /*is_new=*/!found);
  return entry;
}

void Keyspace::Adopt(DbIndex db, const KeyRef& key, Entry* entry) {
  Database& database = GetOrMake(db);
  PartitionTable& table = database.tables[key.partition.value()];
  entry->set_mark(table.mark);
  usage_.CountIn(database, table, *entry);
  if (entry->is_boxed_or_packed()) usage_.AddValue(table, *entry, 1);
  if (s3_fifo_.active()) [[unlikely]]
    pools_.RankArrival(db, key, entry, nullptr);
  table.Insert(key.hash, entry);
  if (writes_are_shown_) [[unlikely]]
    ShowNewKey(tier_.get(), undo_log_, db, key, entry);
  NoteDeadlines(db, key, *entry);
  pools_.workload().NoteWritten(db, key, *entry);
  if (table.observer != nullptr && entry->is_boxed_or_packed()) [[unlikely]]
    table.observer->OnWritten(*entry);
}

void Keyspace::Remove(DbIndex db, const KeyRef& key, Found found, Removal why) {
  BeforeWrite(db, key.partition, found.entry);
  if (found.entry->boxed()) graveyard_.FreeValue(found.entry);
  RemoveKeepingValue(db, key, found, why);
}

void Keyspace::RemoveKeepingValue(DbIndex db, const KeyRef& key, Found found, Removal why) {
  BeforeWrite(db, key.partition, found.entry);
  Database& database = *Get(db);
  PartitionTable& table = database.tables[key.partition.value()];
  pools_.workload().NoteRemoved(db, key, *found.entry, why);
  usage_.CountOut(database, table, *found.entry);
  Entry::Delete(table.Erase(SlotNow(table, key, found), key.hash));
}

[[gnu::noinline]] Entry* Keyspace::SetExpiry(DbIndex db, const KeyRef& key, Found found,
                                             int64_t expiry_ms) {
  Entry* entry = found.entry;
  if (undo_log_ != nullptr && entry->boxed() && !undo_log_->Covers(entry)) [[unlikely]] {
    UndoLog* const undo = std::exchange(undo_log_, nullptr);
    undo->AddPatch(UndoImage::Kind::kExpiry, db, key.partition, key.text)->expiry_ms =
        entry->expiry_ms();
    entry = SetExpiry(db, key, found, expiry_ms);
    undo->Uncover(entry);
    undo_log_ = undo;
    return entry;
  }
  if (entry->has_expiry() && expiry_ms != Entry::kNoExpiry) {
    BeforeWrite(db, key.partition, entry);
    entry->set_expiry_ms(expiry_ms);
    TableOf(db, key.partition)->NoteRank(key.hash, static_cast<uint64_t>(expiry_ms));
    pools_.workload().NoteWritten(db, key, *entry);
    return entry;
  }
  if (!entry->has_expiry() && expiry_ms == Entry::kNoExpiry) return entry;
  Entry::Shape shape = entry->shape();
  shape.expiry_ms = expiry_ms;
  // Reshape frees the old entry, so its value is copied out first.
  char value[Entry::kInlineBytesMax];
  const std::string_view old_value = entry->inline_value();
  std::memcpy(value, old_value.data(), old_value.size());
  const size_t value_bytes = old_value.size();
  const std::string_view key_text = key.text;
  TORC_DCHECK(key_text.data() != entry->key().data(), "the key outlives the entry it names");
  Entry* moved = Reshape(db, key, found, shape);
  std::memcpy(moved->mutable_inline_value(), value, value_bytes);
  NoteDeadlines(db, key, *moved);
  return moved;
}

Entry* Keyspace::SetPartsDeadline(DbIndex db, const KeyRef& key, Found found, int64_t deadline_ms) {
  Entry* entry = found.entry;
  if (!entry->has_parts_deadline()) {
    if (deadline_ms == Entry::kNoPartsDeadline) return entry;
    void* const box = entry->value_box();
    entry = Reshape(db, key, found,
                    {.type = entry->type(),
                     .encoding = entry->encoding(),
                     .boxed = true,
                     .inline_bytes = Entry::kBoxWithDeadlineBytes,
                     .expiry_ms = entry->expiry_ms(),
                     .clock = entry->clock()});
    entry->set_value_box(box);
  }
  BeforeWrite(db, key.partition, entry);
  entry->set_parts_deadline_ms(deadline_ms);
  NoteDeadlines(db, key, *entry);
  return entry;
}

void Keyspace::NoteDeadlines(DbIndex db, const KeyRef& key, const Entry& entry) {
  if (!entry.has_expiry() && !entry.has_parts_deadline()) return;
  TableOf(db, key.partition)->NoteRank(key.hash, EntryTraits{options_->hash_seed}.Rank(&entry));
}

void Keyspace::ForEach(DbIndex db, const std::function<void(const Entry&)>& visit,
                       const ColdWalk& walk) const {
  const Database* database = Get(db);
  if (database == nullptr) return;
  for (const PartitionTable& table : database->tables) {
    table.ForEach([&](Entry* entry) { visit(*entry); });
    if (table.cold_counts.keys > 0) tier_->ForEachCold(table, visit, walk);
  }
}

void Keyspace::Flush(DbIndex db, FlushMode mode) {
  // This many items are freed before the command returns; more would stall the other clients.
  constexpr size_t kItemsAtOnce = 1000;
  pools_.NoteAllCleared(db);
  packing_.NoteCleared(db);
  if (Get(db) == nullptr) return;
  std::unique_ptr<Database> database = std::move(databases_[db.value()]);
  for (PartitionTable& table : database->tables) pools_.Leave(table);
  partitions_.NoteFlush();
  database->counts_as_lazy = mode == FlushMode::kInBackground;
  if (undo_log_ != nullptr) return undo_.KeepFlushed(db, std::move(database));
  if (graveyard_.Bury(std::move(database)) && mode == FlushMode::kNow)
    graveyard_.Reclaim(kItemsAtOnce);
}

size_t Keyspace::KeyCount(DbIndex db) const {
  const Database* database = Get(db);
  return database == nullptr ? 0 : database->key_count + database->cold_counts.keys;
}

void Keyspace::NoteWhoIsShownWrites() {
  const bool walks = snapshot_.under_way() || (twin_ != nullptr && twin_->snapshot_.under_way());
  for (Keyspace* each : {this, twin_}) {
    if (each == nullptr) continue;
    each->writes_are_shown_ = walks || each->undo_log_ != nullptr || each->tier_ != nullptr;
  }
}

[[gnu::noinline]] void Keyspace::ShowBeforeWrite(DbIndex db, PartitionId partition, Entry* entry) {
  if (undo_log_ == nullptr && twin_ == nullptr && !snapshot_.under_way() && !entry->is_backed())
    return;
  PartitionTable& table = *TableOf(db, partition);
  if (table.owed_to != nullptr && entry->mark() != table.mark) snapshot_.Show(table, entry);
  if (undo_log_ != nullptr && !undo_log_->Covers(entry)) undo_.ImageOf(db, partition, *entry);
  if (entry->is_backed()) tier_->Unback(table, entry);
}

void Keyspace::Swap(DbIndex a, DbIndex b) {
  const size_t needed = std::max(a.value(), b.value()) + size_t{1};
  if (databases_.size() < needed) databases_.resize(needed);
  std::swap(databases_[a.value()], databases_[b.value()]);
  for (const DbIndex db : {a, b}) {
    pools_.NoteAllCleared(db);
    packing_.NoteCleared(db);
    for (int i = 0; pools_.active() && Get(db) != nullptr && i < options_->partition_count; ++i) {
      const PartitionId partition(static_cast<uint16_t>(i));
      pools_.Leave(*TableOf(db, partition));
      pools_.Enter(db, partition, *TableOf(db, partition));
    }
  }
}

std::vector<DbIndex> Keyspace::NonEmptyDatabases() const {
  std::vector<DbIndex> out;
  for (uint32_t i = 0; i < databases_.size(); ++i) {
    if (KeyCount(DbIndex(i)) > 0) out.push_back(DbIndex(i));
  }
  return out;
}

uint64_t EntryDigest(const Keyspace& keyspace, DbIndex db, const Entry& entry) {
  uint64_t digest = HashBytes(entry.key(), db.value() + 0x51ed27);
  digest = keyspace.ops(entry).digest(entry, digest);
  const int64_t tail[2] = {entry.expiry_ms(), static_cast<int64_t>(entry.type())};
  return HashBytes({reinterpret_cast<const char*>(tail), sizeof(tail)}, digest);
}

uint64_t Keyspace::Digest() const {
  uint64_t digest = 0;
  for (const DbIndex db : NonEmptyDatabases()) {
    ForEach(db, [&](const Entry& entry) { digest += EntryDigest(*this, db, entry); });
  }
  return digest;
}

}  // namespace torc
