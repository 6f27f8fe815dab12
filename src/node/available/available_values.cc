#include "node/available/available_values.h"

#include <algorithm>
#include <array>
#include <cmath>

#include "available/deadline.h"
#include "available/key_writer.h"
#include "base/bytes.h"
#include "base/key_slot.h"
#include "base/text.h"
#include "node/wire/call_keys.h"
#include "store/tier/keyspace_tier.h"
#include "types/hash/hash.h"
#include "types/hll/hyperloglog.h"
#include "types/set/set.h"
#include "types/string/string.h"
#include "types/zset/zset.h"

namespace torc::cluster {
namespace {

using available::Item;
using available::ItemTable;
using available::kBeforeExpiry;
using available::KeyName;
using available::Kind;
using available::NameParts;

// The time of the commands that show items: before any deadline.
constexpr UnixMs kShowTime(1);

int64_t ShownDeadlineMs(UnixMs at) {
  return at == UnixMs() ? Entry::kNoExpiry : std::max(at, kShowTime + 1).value();
}

int64_t ShownDeadlineMs(const Item& item) {
  const available::Version* const winner = item.Winner(kBeforeExpiry);
  return ShownDeadlineMs(winner == nullptr ? UnixMs() : winner->expires);
}

// HyperLogLogs that were written apart show as their union.
std::string ShownString(const Item& item) {
  std::string text = item.Text(kBeforeExpiry);
  if (item.SiblingCount() < 2 || !IsHyperLogLog(text)) return text;
  HllRegisters registers{};
  for (const available::Version& version : item.versions()) {
    if (IsHyperLogLog(version.bytes) && !MergeRegisters(version.bytes, &registers)) return text;
  }
  constexpr auto kSparseBytesMax = static_cast<size_t>(ValueLimits().hll_sparse_bytes);
  HllRegisters own{};
  if (!MergeRegisters(text, &own)) return text;
  for (uint32_t i = 0; i < kHllRegisterCount; ++i) {
    if (registers[i] > own[i]) Observe(&text, {i, registers[i]}, kSparseBytesMax);
  }
  InvalidateCardinality(text.data());
  return text;
}

std::string ShownScore(std::string_view bytes) {
  const double score = bytes.size() == sizeof(double) ? LoadLe<double>(bytes.data()) : 0;
  return FormatDouble(std::isnan(score) ? 0 : score);
}

}  // namespace

std::optional<Kind> KindOf(const Entry& entry) {
  switch (entry.type()) {
    case ValueType::kString:
      return Kind::kString;
    case ValueType::kHash:
      return Kind::kHash;
    case ValueType::kSet:
      return entry.has_parts_deadline() ? std::nullopt : std::optional(Kind::kSet);
    case ValueType::kSortedSet:
      return Kind::kZset;
    default:
      return std::nullopt;
  }
}

std::optional<PartValue> PartOf(const Entry& entry, std::string_view field) {
  if (entry.type() == ValueType::kString) {
    return PartValue{std::string(StringView(entry).text()), ExpiryOf(entry)};
  }
  if (field.size() > available::kNameBytesMax) return std::nullopt;
  if (entry.type() == ValueType::kSet) {
    return SetView(entry).Contains(CompactNeedle(field)) ? std::optional(PartValue())
                                                         : std::nullopt;
  }
  if (entry.type() == ValueType::kHash) {
    const HashView::Field found = HashView(entry).Find(CompactNeedle(field));
    if (!found) return std::nullopt;
    return PartValue{std::string(CompactText(found.value()).view()), UnixMs(found.rank())};
  }
  const std::optional<double> score = ZsetView(entry).Score(field);
  if (!score) return std::nullopt;
  PartValue part{std::string(sizeof(double), '\0')};
  StoreLe(part.bytes.data(), *score);
  return part;
}

std::vector<std::string> PartNamesOf(const Entry& entry) {
  if (entry.type() == ValueType::kString) return {""};
  std::vector<std::string> names;
  const auto add = [&](const CompactElement& name) {
    names.emplace_back(CompactText(name).view());
    return true;
  };
  if (entry.type() == ValueType::kSet) {
    SetView(entry).ForEach(add);
  } else if (entry.type() == ValueType::kHash) {
    HashView(entry).ForEach(
        [&](const RecordView& records, RecordView::Place at) { return add(records.Key(at)); });
  } else {
    for (ZsetWalk at(ZsetView(entry), 0, ZsetWalk::Direction::kForward); !at.AtEnd(); at.Next())
      add(at.element().member);
  }
  return names;
}

AvailableValues::AvailableValues(available::Coordinator* coordinator, EngineOptions* options,
                                 const ProcessServices& process)
    : coordinator_(coordinator),
      options_(options),
      shard_(options, process.commands, process.types, process.config, process.clock) {
  keyspace().expiry().SuspendExpiry(true);
  keyspace().pools().ForgoFills();
  keyspace().packing().Forgo();
  keyspace().pools().workload().Stop();
  session_.internal = true;
  coordinator->set_values(this);
  coordinator->set_busy([this](Slot slot) { return copier_.IsBusy(slot); });
}

void AvailableValues::SetNow(available::Now now) {
  // Threads come with times that are a little apart, and a key that was used in the future would
  // seem the oldest of all.
  constexpr int64_t kApartMsMax = 10'000;
  now_ = now;
  if (now.wall > keyspace().now() || now.wall + kApartMsMax < keyspace().now())
    keyspace().SetNow(now.wall, ClockKindOf(options_->eviction.policy));
}

void AvailableValues::Rehash() {
  for (int i = 0; i < options_->keyspace.partition_count; ++i) {
    const PartitionId partition(static_cast<uint16_t>(i));
    for (const auto& taken : keyspace().partitions().TakePartition(partition)) {
      taken.second.ForEach([&](Entry* entry) {
        keyspace().Adopt(taken.first, keyspace().Ref(entry->key()), entry);
      });
    }
  }
}

const Entry* AvailableValues::Peek(KeyName key) const {
  const Keyspace& all = shard_.keyspace();
  return all.Peek(DbIndex(key.db), all.Ref(key.text)).entry;
}

bool AvailableValues::Has(KeyName key) const {
  const Keyspace& all = shard_.keyspace();
  if (all.tier() != nullptr && all.tier()->MayBeCold(DbIndex(key.db), all.Ref(key.text)))
    return true;
  const Entry* const entry = Peek(key);
  return entry != nullptr && !entry->ExpiredAt(now_.wall);
}

std::string_view AvailableValues::Ask(DbIndex db, std::initializer_list<std::string_view> argv) {
  session_.db = db;
  constexpr size_t kKeptBytesMax = size_t{64} << 10;
  Buffer& reply = session_.replies.bytes();
  reply.capacity() > kKeptBytesMax ? reply.Release() : reply.Clear();
  const Command*& command = commands_[std::string(*argv.begin())];
  if (command == nullptr) command = services().process->commands->FindOwn(*argv.begin());
  RunHandler(services(), session_, *command, {argv.begin(), argv.size()}, kShowTime);
  return reply.view();
}

// --- From items to values

bool AvailableValues::Borrows(const NameParts& name, std::string_view value) const {
  // PFCOUNT writes into a HyperLogLog.
  if (name.kind == Kind::kString) return !IsHyperLogLog(value);
  if (name.kind != Kind::kHash) return false;
  const Entry* const entry = Peek(name.key);
  return entry == nullptr || entry->type() != ValueType::kString;
}

std::optional<std::string> AvailableValues::Borrowed(const NameParts& name) const {
  const Entry* const entry = Peek(name.key);
  std::optional<PartValue> part;
  if (entry != nullptr && KindOf(*entry) == name.kind) part = PartOf(*entry, name.field);
  TORC_CHECK(part.has_value() || shard_.keyspace().tier() != nullptr, "what was lent is there");
  return part ? std::optional(std::move(part->bytes)) : std::nullopt;
}

void AvailableValues::Prefetch(std::span<const std::string_view> names) const {
  const Keyspace& all = shard_.keyspace();
  std::array<EntryTable::Sought, ItemTable::kPrefetchedMax> sought;
  for (size_t i = 0; i < names.size(); ++i) {
    const KeyName key = available::PartsOf(names[i]).key;
    sought[i] = all.Seek(DbIndex(key.db), all.Ref(key.text));
  }
  EntryTable::Prefetch(names.size(), [&](size_t i) { return sought[i]; });
}

void AvailableValues::OnChanged(const NameParts& name, const Item& item) {
  writer_ == Writer::kHandler ? changes_.Note(name) : Follow(name, item);
  NoteBytes(name.key);
}

void AvailableValues::NoteBytes(KeyName key) {
  if (is_counted_.empty()) return;
  const size_t before = std::exchange(seen_bytes_, keyspace().usage().data_bytes());
  if (before != seen_bytes_ &&
      is_counted_[PartitionOf(KeySlot(key.text), options_->keyspace.partition_count).value()])
    counted_bytes_ += static_cast<int64_t>(seen_bytes_ - before);
}

size_t AvailableValues::BytesOf(PartitionId partition) const {
  size_t bytes = 0;
  for (const DbIndex db : shard_.keyspace().NonEmptyDatabases())
    bytes += shard_.keyspace().TableOf(db, partition)->data_bytes();
  return bytes;
}

void AvailableValues::Count(std::span<const PartitionId> partitions) {
  is_counted_.assign(static_cast<size_t>(options_->keyspace.partition_count), false);
  seen_bytes_ = keyspace().usage().data_bytes();
  counted_bytes_ = 0;
  for (const PartitionId partition : partitions) {
    is_counted_[partition.value()] = true;
    counted_bytes_ += static_cast<int64_t>(BytesOf(partition));
  }
}

void AvailableValues::Follow(const NameParts& name, const Item& item) {
  if (name.kind == Kind::kDeadline) {
    ShowDeadline(name.key);
  } else if (item.live(kBeforeExpiry)) {
    Show(name, item);
  } else {
    Hide(name);
  }
  const bool is_noted = has_events() && events_.back().key == name.key.text;
  if (writer_ == Writer::kOther && !is_noted) Note(name.key, EventClass::kUnannounced, "merged");
}

void AvailableValues::Show(const NameParts& name, const Item& item) {
  const DbIndex db(name.key.db);
  const KeyRef key = keyspace().Ref(name.key.text);
  Keyspace::Found found = keyspace().Peek(db, key);
  if (const auto shown = found ? KindOf(*found.entry) : name.kind; shown != name.kind) {
    if (shown < name.kind) return;
    coordinator_->TakeBack(name.key, *shown);
    keyspace().Remove(db, key, std::exchange(found, {}));
    changes_.NoteRemoved(name.key);
  }
  if (name.kind != Kind::kString) {
    ShowField(name, item);
    changes_.Note(name);
    if (!found) ShowDeadline(name.key);
    return;
  }
  if (found) keyspace().pools().ClockOf(db, key.text).TouchWritten(found.entry);
  has_arrived_due_ |= !item.live(now_.wall);
  const bool is_plain = item.SiblingCount() == 1 && item.counter_entries().empty();
  const std::string merged = is_plain ? std::string() : ShownString(item);
  SetString({&keyspace(), db, key, found}, is_plain ? item.versions()[0].bytes : merged,
            ShownDeadlineMs(item));
  keyspace().usage().EndWrites();
  changes_.Note(name);
}

void AvailableValues::ShowField(const NameParts& name, const Item& item) {
  const DbIndex db(name.key.db);
  const std::string_view key = name.key.text;
  if (name.kind == Kind::kSet) {
    Ask(db, {"sadd", key, name.field});
  } else if (name.kind == Kind::kZset) {
    Ask(db, {"zadd", key, ShownScore(item.Score(kBeforeExpiry)), name.field});
  } else {
    Ask(db, {"hset", key, name.field, item.Text(kBeforeExpiry)});
    if (const int64_t at_ms = ShownDeadlineMs(item); at_ms != Entry::kNoExpiry)
      Ask(db, {"hpexpireat", key, DecimalText(at_ms).view(), "FIELDS", "1", name.field});
  }
}

void AvailableValues::ShowDeadline(KeyName key) {
  const KeyRef ref = keyspace().Ref(key.text);
  const Keyspace::Found found = keyspace().Peek(DbIndex(key.db), ref);
  if (!found || found.entry->type() == ValueType::kString) return;
  const std::optional<Item> item = coordinator_->table().Find(NamePrefix(key, Kind::kDeadline));
  const UnixMs at = item ? DeadlineOf(*item, kBeforeExpiry) : UnixMs();
  keyspace().SetExpiry(DbIndex(key.db), ref, found, ShownDeadlineMs(at));
  keyspace().usage().EndWrites();
  if (item) changes_.Note({key, Kind::kDeadline, {}});
}

void AvailableValues::Hide(const NameParts& name) {
  const Entry* const entry = Peek(name.key);
  if (entry == nullptr || KindOf(*entry) != name.kind) return;
  const bool has_expired = entry->ExpiredAt(now_.wall);
  const UnixMs field_until = entry->PartsDueAt(now_.wall)
                                 ? PartOf(*entry, name.field).value_or(PartValue()).expires
                                 : UnixMs();
  if (name.kind == Kind::kString) {
    Drop(name.key);
  } else {
    Ask(DbIndex(name.key.db), {RemovalOf(name.kind), name.key.text, name.field});
    changes_.Note(name);
  }
  if (has_expired) {
    if (Peek(name.key) == nullptr) NoteExpired(name.key);
  } else if (available::HasPassed(field_until, now_.wall)) {
    NoteExpired(name.key, {std::string(name.field)});
  }
  Reveal(name.key, name.kind);
}

void AvailableValues::Drop(KeyName key) {
  const KeyRef ref = keyspace().Ref(key.text);
  if (const Keyspace::Found found = keyspace().Peek(DbIndex(key.db), ref))
    keyspace().Remove(DbIndex(key.db), ref, found);
  changes_.NoteRemoved(key);
}

void AvailableValues::ShowFrom(KeyName key, Kind first) {
  coordinator_->table().ForEachOf(key, first, [&](const ItemTable::Entry& entry) {
    const NameParts name = available::PartsOf(entry.name);
    TORC_DCHECK(!entry.is_lent, "only what shows is lent");
    if (name.kind != Kind::kDeadline && entry.item.live(kBeforeExpiry)) Show(name, entry.item);
    return true;
  });
}

void AvailableValues::Reveal(KeyName key, Kind gone) {
  if (Peek(key) == nullptr) ShowFrom(key, static_cast<Kind>(static_cast<int>(gone) + 1));
}

void AvailableValues::Rebuild(KeyName key) {
  Drop(key);
  ShowFrom(key, Kind::kString);
}

void AvailableValues::ForgetLost() {
  for (const auto& [db, text] : std::exchange(lost_, {})) {
    const KeyName key{text, db.value()};
    if (!coordinator_->table().Holds(KeySlot(text))) continue;
    if (copier_.IsBusy(key)) copier_.Finish();
    std::vector<std::string> names;
    coordinator_->table().ForEachOf(key, Kind::kString, [&](const ItemTable::Entry& entry) {
      if (entry.is_lent && !Borrowed(available::PartsOf(entry.name))) names.push_back(entry.name);
      return true;
    });
    for (const std::string& name : names) coordinator_->OnDrop(name);
    for (const Kind kind : {Kind::kString, Kind::kHash}) coordinator_->TakeBack(key, kind);
    Rebuild(key);
    NoteBytes(key);
  }
}

void AvailableValues::Remove(KeyName key) {
  if (copier_.IsBusy(key)) copier_.Finish();
  const Writer before = std::exchange(writer_, Writer::kHandler);
  Drop(key);
  copier_.RemoveItems(key, Kind::kString);
  writer_ = before;
}

void AvailableValues::Evict(KeyName key) {
  coordinator_->Want(available::Copies::kOne);
  Remove(key);
  // Eviction goes on until it sees the memory.
  keyspace().graveyard().Reclaim(SIZE_MAX);
  NoteBytes(key);
  ++keyspace().stats().evicted_keys;
  Note(key, EventClass::kEvicted, "evicted");
}

// --- Time

bool AvailableValues::Settle(KeyName key, size_t items_max) {
  if (copier_.IsBusy(key)) return false;
  // What ends may uncover another type.
  for (size_t i = 0; i < available::kKinds; ++i) {
    const Entry* const entry = Peek(key);
    if (entry == nullptr) return true;
    if (!entry->ExpiredAt(now_.wall)) {
      if (!entry->PartsDueAt(now_.wall)) return true;
      SettleFields(key, items_max);
    } else if (entry->type() == ValueType::kString) {
      coordinator_->Expire(NamePrefix(key, Kind::kString), false, now_);
    } else {
      const auto members =
          MembersOf(coordinator_->table(), NamePrefix(key, Kind::kDeadline), items_max);
      if (members.size() == items_max) return false;
      Drop(key);
      NoteExpired(key);
      for (const ItemTable::Entry& member : members) coordinator_->Expire(member.name, true, now_);
    }
  }
  return false;
}

void AvailableValues::SettleFields(KeyName key, size_t count_max) {
  const KeyRef ref = keyspace().Ref(key.text);
  Entry* const entry = keyspace().Peek(DbIndex(key.db), ref).entry;
  std::vector<std::string> fields;
  keyspace().BeforeWrite(DbIndex(key.db), ref.partition, entry);
  kHashType.take_due_parts(entry, now_.wall, count_max,
                           [&](std::string_view field) { fields.emplace_back(field); });
  if (kHashType.length(*entry) == 0) Drop(key);
  keyspace().usage().EndWrites();
  if (fields.empty()) return;
  for (const std::string& field : fields)
    coordinator_->Expire(MakeName(key, Kind::kHash, field), false, now_);
  NoteExpired(key, std::move(fields));
  Reveal(key, Kind::kHash);
}

bool AvailableValues::SettleSome() {
  constexpr size_t kSliceWork = 2000;
  // A larger key is left to the coordinator's sweep, which takes it bit by bit.
  constexpr size_t kKeyItemsMax = 1000;
  size_t work = 0;
  std::vector<std::string> due;
  const auto collect = [&](const Entry* entry) {
    if (entry->ExpiredAt(now_.wall) || entry->PartsDueAt(now_.wall)) {
      if (work < kSliceWork) due.emplace_back(entry->key());
      const size_t length = keyspace().ops(*entry).length(*entry);
      work += length < kKeyItemsMax ? length : 0;
    }
    return EntryTable::Visit::kKeep;
  };
  bool has_settled = false;
  for (const DbIndex db : keyspace().NonEmptyDatabases()) {
    for (int i = 0; i < options_->keyspace.partition_count; ++i) {
      PartitionTable& table = *keyspace().TableOf(db, PartitionId(static_cast<uint16_t>(i)));
      bool goes_on = true;
      while (goes_on && table.least_rank() < static_cast<uint64_t>(now_.wall.value())) {
        if (work >= kSliceWork) return has_settled;
        const size_t visited = table.VisitLowest(SIZE_MAX, collect, [](Entry*) {});
        work += 1 + visited / 16;
        for (const std::string& key : std::exchange(due, {})) {
          if (!Settle({key, db.value()}, kKeyItemsMax)) goes_on = false;
          if (!goes_on) break;
        }
        work += goes_on ? 0 : kKeyItemsMax / 4;
        has_settled |= goes_on;
      }
    }
  }
  return false;
}

// --- Events

void AvailableValues::NoteExpired(KeyName key) {
  ++keyspace().stats().expired_keys;
  Note(key, EventClass::kExpired, "expired");
}

void AvailableValues::NoteExpired(KeyName key, std::vector<std::string> fields) {
  keyspace().stats().expired_parts += fields.size();
  Note(key, EventClass::kHash, "hexpired", std::move(fields));
  if (Peek(key) == nullptr) Note(key, EventClass::kGeneric, "del");
}

void AvailableValues::Note(KeyName key, EventClass event_class, std::string_view event,
                           std::vector<std::string> parts) {
  if (!wants_events_) return;
  events_.push_back({event_class, event, std::string(key.text), DbIndex(key.db), std::move(parts)});
}

}  // namespace torc::cluster
