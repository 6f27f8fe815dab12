#include "store/tier/keyspace_tier.h"

#include <algorithm>
#include <array>
#include <span>
#include <string>
#include <utility>

#include "base/log.h"
#include "base/memory.h"
#include "base/user_data.h"
#include "store/flush_key.h"
#include "store/keyspace.h"
#include "store/packing/packed_entry.h"

namespace torc {
namespace {

// The LSM tree keeps a key for each block of its files in memory.
constexpr size_t kColdKeyBytesMax = 4096;
// A vector set's graph is not saved, and a larger one is slow without it.
constexpr size_t kColdVectorSetBytesMax = size_t{256} << 10;
constexpr size_t kScratchBytesMax = size_t{64} << 10;

// A block that is freed becomes the next key's. So when the filters grow and fewer keys fit, all pages
// would stay in use, half empty. A key that leaves trades its blocks there for some in fuller pages.
Entry* VacateSparsePages(const TypeOps& ops, Entry* entry) {
  constexpr size_t kMovedItemsMax = 64;
  thread_local BlockMover mover;
  entry = static_cast<Entry*>(mover.Move(entry));
  uint64_t place = 0;
  if (entry->boxed() && ops.relocate != nullptr) ops.relocate(entry, mover, &place, kMovedItemsMax);
  return entry;
}

}  // namespace

KeyspaceTier::KeyspaceTier(Keyspace* keyspace, Eviction* eviction, Tier* tier,
                           std::function<void()> wake)
    : keyspace_(keyspace),
      tier_(tier),
      own_reads_(std::make_unique<ColdReads>(this, eviction, std::move(wake))),
      reads_(own_reads_.get()),
      spiller_(this, eviction) {}

KeyspaceTier::KeyspaceTier(Keyspace* keyspace, Eviction* eviction, KeyspaceTier* served)
    : keyspace_(keyspace), tier_(served->tier_), reads_(served->reads_), spiller_(this, eviction) {}

void KeyspaceTier::Attach(std::unique_ptr<KeyspaceTier> tier) {
  Keyspace* const keyspace = tier->keyspace_;
  keyspace->tier_ = std::move(tier);
  keyspace->locks_.NoteTier();
  keyspace->NoteWhoIsShownWrites();
}

void KeyspaceTier::Evict(const SampledKey& entry, const KeyRef& key) {
  is_of_available() ? evict_available_(entry.db, key.text)
                    : keyspace_->sampler().Evict(entry, key.hash);
}

bool KeyspaceTier::is_quiet() const {
  return !reads_->awaits_room() && !reads_->evicts() && !reads_->sample().is_open() && !is_twin() &&
         tier_->options().forced == TierOptions::Forced::kNone;
}

bool KeyspaceTier::MayBeCold(DbIndex db, const KeyRef& key) const {
  if (PeekInMemory(*keyspace_, db, key)) return false;
  const PartitionTable* const table = keyspace_->TableOf(db, key.partition);
  return table != nullptr && table->cold != nullptr && table->cold->filter.Find(key.hash);
}

void KeyspaceTier::CountCold(DbIndex db, PartitionId partition, const RowFacts& facts, Way way) {
  Database& database = *keyspace_->Get(db);
  PartitionTable& table = database.tables[partition.value()];
  const ColdCounts one{.keys = 1, .expiries = facts.has_expiry() ? 1U : 0U};
  for (ColdCounts* counts : {&database.cold_counts, &table.cold_counts}) {
    way == Way::kToDisk ? counts->Add(one) : counts->Subtract(one);
  }
  ColdTable& cold = *table.cold;
  tier_->AddColdBytes(&cold, static_cast<int64_t>(facts.bytes()) * static_cast<int64_t>(way));
  tier_->AddResidentBytes(&cold, ResidentBytesOfKey() * static_cast<int64_t>(way));
  if (way == Way::kToMemory) return;
  cold.earliest_ms = std::min(cold.earliest_ms, facts.deadline_ms);
  cold.earliest_new_ms = std::min(cold.earliest_new_ms, facts.deadline_ms);
}

// --- To memory

Status KeyspaceTier::Unreadable(Status read, const RowName& name) {
  tier_->damaged().Note(read, name);
  return read;
}

StatusOr<FoundEntry> KeyspaceTier::Load(DbIndex db, const KeyRef& key) {
  const ColdTable& cold = *keyspace_->TableOf(db, key.partition)->cold;
  const std::optional<RowSize> likely = cold.filter.Find(key.hash);
  if (!likely) return FoundEntry();
  const RowName name{cold.id, key.hash, key.text};
  if (reads_->HasJustFailed(name)) return DamagedRow();
  ++stats_.blocking_reads;
  std::string bytes;
  const Status read = ReadRow(tier_->store(), name, *likely, &bytes);
  if (read.code() == StatusCode::kNotFound) return FoundEntry();
  if (!read.ok()) return Unreadable(read, name);
  const std::optional<ColdRow> row = ColdRow::Parse(bytes);
  auto installed = row ? Install(db, key, *row) : DamagedRow();
  return installed.ok() ? installed : Unreadable(installed.status(), name);
}

FoundEntry KeyspaceTier::LoadOrMiss(DbIndex db, const KeyRef& key) {
  const StatusOr<FoundEntry> loaded = Load(db, key);
  if (loaded.ok()) return *loaded;
  if (!is_of_available() || !RemoveRowIfAny(db, key)) return {};
  Log(LogLevel::kWarning,
      "The available key %s cannot be read from the disk tier, and is dropped here. Repair brings "
      "it back if another node has it",
      ShownData(key.text).c_str());
  note_lost_(db, key.text);
  return {};
}

void KeyspaceTier::Unload(DbIndex db, const KeyRef& key) {
  const FoundEntry found = PeekInMemory(*keyspace_, db, key);
  if (!found || !found.entry->is_backed()) return;
  Spill({db, key.partition, found.entry}, key.hash);
  constexpr size_t kReclaimItems = 1024;
  keyspace_->graveyard_.Reclaim(kReclaimItems);
}

StatusOr<std::optional<ColdRow>> KeyspaceTier::ReadHead(DbIndex db, const KeyRef& key) {
  if (!MayBeCold(db, key)) return std::optional<ColdRow>();
  ++stats_.blocking_reads;
  const RowName name{keyspace_->TableOf(db, key.partition)->cold->id, key.hash, key.text};
  std::string bytes;
  const Status read = tier_->store().Get(name.Head(), &bytes);
  if (read.code() == StatusCode::kNotFound) return std::optional<ColdRow>();
  if (!read.ok()) return Unreadable(read, name);
  std::optional<ColdRow> head = ColdRow::Parse(bytes);
  if (!head) return Unreadable(DamagedRow(), name);
  head->value = {};
  return head;
}

StatusOr<std::optional<RowFacts>> KeyspaceTier::FactsOfLarge(DbIndex db, const KeyRef& key) {
  if (!MayBeCold(db, key)) return std::optional<RowFacts>();
  const ColdTable& cold = *keyspace_->TableOf(db, key.partition)->cold;
  if (cold.filter.Find(key.hash) != RowSize::kLarge) return std::optional<RowFacts>();
  const RowName name{cold.id, key.hash, key.text};
  if (const std::optional<RowFacts> fetched = reads_->FetchedHead(name)) return fetched;
  const auto head = ReadHead(db, key);
  if (!head.ok()) return head.status();
  if (!*head) return std::optional<RowFacts>();
  reads_->KeepHead(name, (*head)->facts);
  return std::optional((*head)->facts);
}

Entry* KeyspaceTier::Decode(std::string_view key, const ColdRow& row) const {
  const TypeOps* const ops = (*keyspace_->types_)[static_cast<size_t>(row.type)];
  if (ops == nullptr) return nullptr;
  return tier_->codec().decode(*ops, key, row, keyspace_->options().limits);
}

StatusOr<FoundEntry> KeyspaceTier::Install(DbIndex db, const KeyRef& key, const ColdRow& row) {
  Entry* entry = Decode(key.text, row);
  if (entry == nullptr) return DamagedRow();
  entry = Entry::Backed(keyspace_->packing().PackLoaded(entry), row.facts.size_class);
  const AccessClock& clock = keyspace_->pools().ClockOf(db, key.text);
  // Under these a read is no use, and a key that is only read would leave again at once.
  if (clock.kind() == ClockKind::kFifo || clock.kind() == ClockKind::kLrm) {
    entry->set_clock(clock.Fresh());
  }
  // The key is not new to an index or to the undo log.
  PartitionTable& table = *keyspace_->TableOf(db, key.partition);
  std::shared_ptr<TableObserver> observer = std::exchange(table.observer, nullptr);
  UndoLog* const undo = std::exchange(keyspace_->undo_log_, nullptr);
  keyspace_->Adopt(db, key, entry);
  keyspace_->undo_log_ = undo;
  table.observer = std::move(observer);
  CountCold(db, key.partition, row.facts, Way::kToMemory);
  // The log knows entries by their addresses, and this one may have been another's.
  if (undo != nullptr) undo->Uncover(entry);
  ++stats_.loads;
  // A row may name an earlier deadline than any of its fields has. Then the entry could not tell
  // which rows to erase.
  if (RowFacts::Of(*entry) != row.facts) {
    EraseRow(*table.cold, {table.cold->id, key.hash, key.text}, row.facts);
    entry->ForgetRow();
  }
  return PeekInMemory(*keyspace_, db, key);
}

void KeyspaceTier::Unback(PartitionTable& table, Entry* entry) {
  EraseRow(*table.cold, {table.cold->id, keyspace_->HashOf(entry->key()), entry->key()},
           RowFacts::Of(*entry));
  entry->ForgetRow();
}

void KeyspaceTier::EraseRow(ColdTable& cold, const RowName& name, const RowFacts& facts) {
  std::array<std::string, 3> keys = {name.Head()};
  size_t count = 1;
  if (facts.size() == RowSize::kLarge) keys[count++] = name.Body();
  if (facts.deadline_ms != kNoColdDeadline) keys[count++] = name.Deadline(facts.deadline_ms);
  tier_->store().Erase(std::span(keys).first(count));
  cold.filter.Remove(name.hash, facts.size());
  if (facts.has_expiry()) --cold.row_expiries;
  tier_->AddRowBytes(&cold, -static_cast<int64_t>(facts.bytes()));
  tier_->damaged().Forget(name);
  reads_->NoteErased(name);
}

// --- Removing keys without their values

bool KeyspaceTier::MayRemoveUnread(const PartitionTable& table) const {
  return !is_of_available() && (table.observer == nullptr || !table.observer->NeedsValues());
}

void KeyspaceTier::RemoveUnread(DbIndex db, const KeyRef& key, const RowFacts& facts) {
  PartitionTable& table = *keyspace_->TableOf(db, key.partition);
  if (UndoLog* const undo = keyspace_->undo_log_) {
    UndoPatch* const patch = undo->AddPatch(UndoImage::Kind::kRow, db, key.partition, key.text);
    patch->table = table.cold->id;
    const uint64_t put_count = tier_->put_count();
    if (std::exchange(undo_put_count_, put_count) == put_count) patch->rows = undo_rows_.lock();
    if (patch->rows == nullptr)
      undo_rows_ = patch->rows = tier_->store().TakeSnapshot(ColdStore::Purpose::kToUndo);
  }
  if (table.observer != nullptr) table.observer->OnRemovedUnread(key.text);
  CountCold(db, key.partition, facts, Way::kToMemory);
  EraseRow(*table.cold, {table.cold->id, key.hash, key.text}, facts);
}

bool KeyspaceTier::RemoveRowIfAny(DbIndex db, const KeyRef& key) {
  const PartitionTable* const table = keyspace_->TableOf(db, key.partition);
  if (table == nullptr || table->cold_counts.keys == 0) return false;
  const ColdTable& cold = *table->cold;
  const std::optional<RowSize> size = cold.filter.Find(key.hash);
  const FoundEntry found = PeekInMemory(*keyspace_, db, key);
  if (!size || (found && found.entry->is_backed())) return false;
  std::string bytes;
  const Status read = tier_->store().Get(RowName{cold.id, key.hash, key.text}.Head(), &bytes);
  if (read.code() == StatusCode::kNotFound) return false;
  const std::optional<ColdRow> head = read.ok() ? ColdRow::Parse(bytes) : std::nullopt;
  // Without its head the row counts for the least that it can have had, so no sum goes below zero.
  RowFacts least{.size_class = RowFacts::LeastClassOf(*size)};
  if (table->cold_counts.expiries >= table->cold_counts.keys) least.expiry_ms = 0;
  RemoveUnread(db, key, head ? head->facts : least);
  return true;
}

Entry* KeyspaceTier::ReadImage(const UndoImage& image) {
  ++stats_.blocking_reads;
  const RowName name{image.patch->table, keyspace_->HashOf(image.key), image.key};
  std::string bytes;
  const Status read = ReadRow(*image.patch->rows, name, RowSize::kLarge, &bytes);
  const std::optional<ColdRow> row = read.ok() ? ColdRow::Parse(bytes) : std::nullopt;
  return row ? Decode(name.key, *row) : nullptr;
}

bool KeyspaceTier::HasDamagedRows(PartitionId partition) const {
  return std::ranges::any_of(keyspace_->databases_, [&](const std::unique_ptr<Database>& database) {
    if (database == nullptr) return false;
    const ColdTablePtr& cold = database->tables[partition.value()].cold;
    return cold != nullptr && tier_->damaged().HasAnyOf(cold->id);
  });
}

void KeyspaceTier::Adopt(KeptTier::Table kept) {
  Database& database = keyspace_->GetOrMake(kept.db);
  PartitionTable& table = database.tables[kept.partition.value()];
  TORC_CHECK(!table.has_keys(), "kept rows come before any other key");
  table.cold = std::move(kept.rows);
  table.cold_counts = kept.counts;
  tier_->AddResidentBytes(table.cold.get(),
                          ResidentBytesOfKey() * static_cast<int64_t>(kept.counts.keys));
  database.cold_counts.Add(kept.counts);
  table.observer = nullptr;  // an index takes it for another table, and scans it
}

// --- To disk

bool KeyspaceTier::MaySpill(const Entry& entry) const {
  if (entry.key() == kFlushKey || entry.key().size() > kColdKeyBytesMax) return false;
  const size_t bytes = entry.is_packed() ? entry.packing().text_bytes
                       : entry.boxed()   ? keyspace_->ops(entry).outside_bytes(entry)
                                         : 0;
  return bytes <= static_cast<size_t>(tier_->options().value_bytes_max) &&
         (entry.type() != ValueType::kVectorSet || bytes <= kColdVectorSetBytesMax);
}

Status KeyspaceTier::WriteRow(PartitionTable& table, const Entry& entry, uint64_t hash,
                              RowFacts* facts) {
  value_.Clear();
  row_.Clear();
  const TypeOps& ops = keyspace_->ops(entry).plain();
  const PlainEntry plain(ops, entry);
  tier_->codec().encode(ops, *plain, &value_);
  facts->size_class = RowFacts::ClassOf(entry.key().size() + value_.size());
  const ColdRow row{.type = entry.type(),
                    .encoding = entry.encoding(),
                    .boxed = plain->boxed(),
                    .clock = entry.clock(),
                    .facts = *facts};
  row.AppendHeader(&row_);
  const size_t header_bytes = row_.size();
  row_.Append(value_.view());

  if (table.cold == nullptr) table.cold = tier_->NewTable();
  const RowName name{table.cold->id, hash, entry.key()};
  const bool is_large = facts->size() == RowSize::kLarge;
  const std::string head = name.Head();
  const std::string body = is_large ? name.Body() : "";
  const bool is_listed = facts->deadline_ms != kNoColdDeadline;
  const std::string deadline = is_listed ? name.Deadline(facts->deadline_ms) : "";
  std::array<ColdStore::Pair, 3> pairs;
  size_t count = 0;
  pairs[count++] = {head, is_large ? row_.view().substr(0, header_bytes) : row_.view()};
  if (is_large) pairs[count++] = {body, row_.view()};
  if (is_listed) pairs[count++] = {deadline, {}};
  Status written = tier_->store().Put(std::span(pairs).first(count));
  if (row_.capacity() > kScratchBytesMax) {
    value_.Release();
    row_.Release();
  }
  if (!written.ok()) return written;
  tier_->NotePut();
  table.cold->filter.Add(hash, facts->size());
  if (facts->has_expiry()) ++table.cold->row_expiries;
  reads_->windows().NoteChanged(name);
  tier_->AddRowBytes(table.cold.get(), static_cast<int64_t>(facts->bytes()));
  return written;
}

KeyspaceTier::Spilled KeyspaceTier::Spill(const SampledKey& key, uint64_t hash) {
  keyspace_->usage_.EndWrites();
  Entry* const entry = key.entry;
  if (!MaySpill(*entry)) return Spilled::kStays;
  Database& database = *keyspace_->Get(key.db);
  PartitionTable& table = database.tables[key.partition.value()];
  RowFacts facts = RowFacts::Of(*entry);
  if (entry->is_backed()) {
    ++stats_.drops;
  } else if (const Status written = WriteRow(table, *entry, hash, &facts); written.ok()) {
    ++stats_.spills;
  } else if (written.code() == StatusCode::kUnavailable) {
    ++stats_.stalls;
    return Spilled::kStalled;
  } else {
    return Spilled::kFailed;
  }
  if (table.owed_to != nullptr && entry->mark() != table.mark) SnapshotWalk::Show(table, entry);
  // The key stays, as far as an index is concerned.
  std::shared_ptr<TableObserver> observer = std::exchange(table.observer, nullptr);
  keyspace_->usage_.CountOut(database, table, *entry);
  table.observer = std::move(observer);
  table.Erase(table.Find(hash, [entry](const Entry* other) { return other == entry; }), hash);
  keyspace_->graveyard_.Discard(VacateSparsePages(keyspace_->ops(*entry), entry));
  CountCold(key.db, key.partition, facts, Way::kToDisk);
  return Spilled::kDone;
}

}  // namespace torc
