#include "persist/rdb_loader.h"

#include <algorithm>

#include "base/check.h"
#include "base/log.h"
#include "base/text.h"
#include "base/user_data.h"
#include "persist/cold_export.h"
#include "persist/part_deadlines.h"
#include "store/tier/keyspace_tier.h"

namespace torc {
namespace {

bool IsOpcode(uint8_t byte) {
  return byte >= static_cast<uint8_t>(RdbOpcode::kKeyMeta);
}

const char* LoadPartDeadlines(const TypeOps& ops, std::string_view batch, Entry** loaded) {
  Entry* const entry = *loaded;
  if (ops.load_deadline == nullptr) return "there are deadlines of fields behind what has none";
  int64_t earliest_ms =
      entry->has_parts_deadline() ? entry->parts_deadline_ms() : Entry::kNoPartsDeadline;
  const char* const wrong = ReadPartDeadlines(batch, [&](std::string_view part, int64_t ms) {
    earliest_ms = std::min(earliest_ms, ms);
    return ops.load_deadline(entry, part, ms);
  });
  if (wrong != nullptr) return wrong;
  if (entry->has_parts_deadline()) {
    entry->set_parts_deadline_ms(earliest_ms);
    return nullptr;
  }
  // The first ones: the entry has no room for the earliest yet.
  *loaded = MakeLoadedEntry(entry->key(),
                            {.type = entry->type(),
                             .encoding = entry->encoding(),
                             .boxed = true,
                             .box = entry->value_box(),
                             .parts_deadline_ms = earliest_ms},
                            entry->expiry_ms(), entry->clock());
  Entry::Delete(entry);
  return nullptr;
}

}  // namespace

std::string RdbTypeName(uint8_t rdb_type) {
  constexpr std::string_view kNames[] = {
      "string",       "list",         "set",    "sorted set", "hash", "sorted set",
      "module value", "module value", "",       "hash",       "list", "set",
      "sorted set",   "hash",         "list",   "stream",     "hash", "sorted set",
      "list",         "stream",       "set",    "stream",     "hash", "hash",
      "hash",         "hash",         "stream", "stream",     "array"};
  const std::string_view name =
      rdb_type < std::size(kNames) && !kNames[rdb_type].empty() ? kNames[rdb_type] : "unknown";
  return Format("%s (RDB type %d)", std::string(name).c_str(), rdb_type);
}

const TypeOps* OpsOfRdbValue(const TypeTable& types, uint8_t rdb_type, RdbReader& reader) {
  constexpr size_t kIdBytes = 9;  // a length of 64 bits
  if (rdb_type > kRdbTypeMax) return nullptr;
  if (rdb_type == static_cast<uint8_t>(RdbType::kModule)) {
    const uint64_t id = RdbReader(reader.Peek(kIdBytes)).Length();
    for (const TypeOps* ops : types) {
      if (ops != nullptr && ops->reads_module != nullptr && ops->reads_module(id)) return ops;
    }
  }
  for (const TypeOps* ops : types) {
    if (ops != nullptr && ops->reads_module == nullptr && (ops->rdb_types >> rdb_type & 1) != 0)
      return ops;
  }
  return nullptr;
}

Entry* MakeLoadedEntry(std::string_view key, const LoadedValue& value, int64_t expiry_ms,
                       uint32_t clock) {
  const bool has_deadlines = value.parts_deadline_ms != Entry::kNoPartsDeadline;
  const size_t box_bytes = has_deadlines ? Entry::kBoxWithDeadlineBytes : Entry::kBoxBytes;
  Entry* entry =
      Entry::New(key, {.type = value.type,
                       .encoding = value.encoding,
                       .boxed = value.boxed,
                       .inline_bytes = value.boxed ? box_bytes : value.inline_bytes.size(),
                       .expiry_ms = expiry_ms,
                       .clock = clock});
  if (value.boxed) {
    entry->set_value_box(value.box);
    if (has_deadlines) entry->set_parts_deadline_ms(value.parts_deadline_ms);
  } else if (!value.inline_bytes.empty()) {
    std::memcpy(entry->mutable_inline_value(), value.inline_bytes.data(),
                value.inline_bytes.size());
  }
  return entry;
}

const char* LoadRecordField(const TypeOps& ops, std::string_view name, std::string_view value,
                            Entry** entry) {
  if (name == kPartDeadlinesField) return LoadPartDeadlines(ops, value, entry);
  // What nobody knows is a later version's.
  if (ops.load_beside == nullptr || ops.beside_name != name) return nullptr;
  return ops.load_beside(*entry, value);
}

void FreeLoadedValue(const TypeOps& ops, const LoadedValue& value) {
  if (value.empty || !value.boxed) return;
  Entry* entry = MakeLoadedEntry("", value, Entry::kNoExpiry, 0);
  ops.free_value(entry);
  Entry::Delete(entry);
}

RdbLoader::RdbLoader(RdbReader* reader, const TypeTable* types, Keyspace* first_shard,
                     OwnerOf owner_of, const Options& options)
    : reader_(reader),
      types_(types),
      first_shard_(first_shard),
      owner_of_(std::move(owner_of)),
      options_(options) {
  pending_.reserve(kPendingKeys);
}

RdbLoader::~RdbLoader() {
  for (const Pending& pending : pending_) {
    if (pending.entry->boxed()) first_shard_->ops(*pending.entry).free_value(pending.entry);
    Entry::Delete(pending.entry);
  }
}

bool RdbLoader::ReadMagic() {
  begun_ = true;
  const std::string magic(reader_->Bytes(kRdbMagicBytes));
  if (!reader_->ok()) return false;
  const bool valkey = StartsWith(magic, "VALKEY");
  if (!valkey && !StartsWith(magic, "REDIS")) {
    reader_->Fail(
        StartsWith(magic, "VCS")
            ? "Valkey has compressed it as a whole: save it again there with `rdbcompression yes`"
            : "this is no RDB file: it begins with neither REDIS nor VALKEY");
    return false;
  }
  const std::string_view digits = RdbVersionDigits(magic);
  const size_t digits_at = std::min(digits.find_first_not_of('0'), digits.size());
  stats_.version = static_cast<int>(ParseInt64(digits.substr(digits_at)).value_or(0));
  if (stats_.version < kRdbVersionMin || !IsRdbVersionRead(stats_.version) ||
      valkey != IsRdbVersionOfValkey(stats_.version)) {
    reader_->Fail(Format("RDB version %s is neither one of %d to %d nor of Valkey's %d to %d",
                         Escaped(digits).c_str(), kRdbVersionMin, kRdbVersionMax, kRdbVersionValkey,
                         kRdbVersionValkeyMax));
  }
  if (stats_.version < 5 || !options_.verify_checksum) reader_->DisableChecksum();
  return reader_->ok();
}

bool RdbLoader::Step(size_t keys_max) {
  if (!begun_ && !ReadMagic()) return false;
  const uint64_t until = stats_.keys_loaded + stats_.keys_expired + keys_max;
  while (!done_ && reader_->ok() && stats_.keys_loaded + stats_.keys_expired < until) {
    if (sizing_.has_work()) sizing_.Step();
    if (sizing_.has_work()) break;
    ReadOne();
  }
  return !done_ && reader_->ok();
}

void RdbLoader::ReadOne() {
  const uint8_t byte = reader_->U8();
  if (!reader_->ok()) return;
  if (HashTemplates::IsOpcode(stats_.version, byte)) return templates_.ReadTemplate(*reader_);
  IsOpcode(byte) ? ReadOpcode(byte) : ReadRecord(byte);
}

void RdbLoader::ReadOpcode(uint8_t opcode) {
  switch (static_cast<RdbOpcode>(opcode)) {
    case RdbOpcode::kExpirySeconds:
      expiry_ms_ = int64_t{static_cast<int32_t>(reader_->U32())} * 1000;
      return;
    case RdbOpcode::kExpiryMs:
      expiry_ms_ = reader_->MsTime();
      return;
    case RdbOpcode::kFreq:
      frequency_ = reader_->U8();
      return;
    case RdbOpcode::kIdle:
      idle_s_ = static_cast<int64_t>(std::min<uint64_t>(reader_->Length(), INT32_MAX));
      return;
    case RdbOpcode::kSelectDb: {
      const uint64_t db = reader_->Length();
      const bool is_system = options_.with_system && db == kSystemDb.value();
      if (reader_->ok() && !is_system && db >= static_cast<uint64_t>(options_.databases)) {
        reader_->Fail(Format("database %llu is beyond the %lld that 'databases' allows",
                             static_cast<unsigned long long>(db),
                             static_cast<long long>(options_.databases)));
        return;
      }
      db_ = DbIndex(static_cast<uint32_t>(db));
      return;
    }
    case RdbOpcode::kResizeDb:
      return ReserveTables();
    case RdbOpcode::kSlotInfo:  // a cluster's: slot, its keys, those with an expiry
      for (int i = 0; i < 3; ++i) reader_->Length();
      return;
    case RdbOpcode::kKeyMeta:
      reader_->Fail(IsRdbVersionOfValkey(stats_.version)
                        ? "it was saved while slots moved to that node: save it again afterwards"
                        : "a key has data of a module beside its value");
      return;
    case RdbOpcode::kAux:
      return ReadField();
    case RdbOpcode::kModuleAux:
      return modules_.SkipBesideKeys(*reader_);
    case RdbOpcode::kFunction2:
      return ReadFunction();
    case RdbOpcode::kFunctionPreGa:
      reader_->Fail("it holds functions as only a release candidate of Redis 7.0 wrote them");
      return;
    case RdbOpcode::kEof:
      return ReadEnd();
  }
  reader_->Fail(Format("unknown opcode %d", opcode));
}

void RdbLoader::ReadFunction() {
  if (!options_.add_function) {
    reader_->SkipString();
    ++stats_.functions_skipped;
    return;
  }
  const std::string_view source = reader_->String();
  if (!reader_->ok()) return;
  const Status added = options_.add_function(source);
  if (!added.ok()) return reader_->Fail("a library of functions: " + added.message());
}

void RdbLoader::ReserveTables() {
  // Records are rarely shorter than this: whatever is claimed, tables take no more memory than a
  // small multiple of the input.
  constexpr uint64_t kRecordBytes = 8;
  const uint64_t room = reader_->remaining() / kRecordBytes;
  const uint64_t keys = std::min(reader_->Length(), room - std::min(room, keys_reserved_));
  reader_->Length();
  if (options_.visit_key) return;
  keys_reserved_ += keys;
  const int partition_count = first_shard_->options().partition_count;
  const uint64_t each = keys / static_cast<uint64_t>(partition_count);
  for (int i = 0; reader_->ok() && each > 0 && i < partition_count; ++i) {
    const PartitionId partition(static_cast<uint16_t>(i));
    sizing_.Reserve(&owner_of_(partition), db_, partition, static_cast<size_t>(each));
  }
}

void RdbLoader::ReadField() {
  const std::string name(reader_->String());
  const std::string_view value = reader_->String();
  if (name == "ctime") stats_.created_unix_s = ParseInt64(value).value_or(0);
  if (name == "used-mem") stats_.used_memory_bytes = ParseUint64(value).value_or(0);
  if (name == "aof-base") stats_.aof_base = value == "1";
  if (name == "repl-id") stats_.stream_id = value;
  if (name == "repl-offset") stats_.stream_position = ParseInt64(value).value_or(-1);
  if (name == "repl-stream-db") stats_.stream_db = ParseInt64(value).value_or(-1);
  for (const auto& [field, take] :
       {std::pair("torc-index", &options_.add_index), {"torc-pools", &options_.set_pools}}) {
    if (name != field || !*take || !reader_->ok()) continue;
    if (const Status taken = (*take)(value); !taken.ok()) reader_->Fail(taken.message());
  }
  if (!reader_->ok()) return;
  if (name == kTierIdField) return AdoptKeptTier(value);
  if (name == kColdKeysField) return EndAtColdKeys();
  if (name == kColdArchiveField) return ReadColdArchive(std::string(value));
  if (name.starts_with("torc-")) ReadRecordField(name, value);
}

void RdbLoader::ReadRecordField(std::string_view name, std::string_view value) {
  if (last_passed_over_) return;
  if (pending_.empty()) {
    if (name == kPartDeadlinesField) reader_->Fail("there are deadlines of fields before any key");
    return;
  }
  Pending& last = pending_.back();
  const char* const wrong =
      LoadRecordField(first_shard_->ops(*last.entry), name, value, &last.entry);
  last.key.text = last.entry->key();
  if (wrong != nullptr) reader_->Fail(wrong);
}

// The kept rows serve only the snapshot that they were kept with, in tables that are cut the same way.
void RdbLoader::AdoptKeptTier(std::string_view snapshot_id) {
  if (first_shard_->tier() == nullptr || !options_.takes_kept_tier) return;
  std::optional<KeptTier> kept = std::exchange(first_shard_->tier()->shared().kept(), std::nullopt);
  const auto is_beyond = [&](const KeptTier::Table& table) {
    return int64_t{table.db.value()} >= options_.databases;
  };
  if (!kept || ParseUint64(snapshot_id) != kept->snapshot_id ||
      kept->hash_seed != first_shard_->options().hash_seed ||
      kept->partition_count != first_shard_->options().partition_count ||
      std::ranges::any_of(kept->tables, is_beyond)) {
    return Log(
        LogLevel::kNotice,
        "The disk tier does not have this snapshot's keys, or had them for another number of "
        "threads: all keys are loaded from the file");
  }
  for (KeptTier::Table& table : kept->tables) {
    stats_.keys_kept += table.counts.keys;
    KeyspaceTier& tier = *owner_of_(table.partition).tier();
    tier.Adopt(std::move(table));
  }
  kept_checksum_ = kept->checksum;
  stats_.keys_loaded += stats_.keys_kept;
  Log(LogLevel::kNotice, "%llu keys are still in the disk tier, and need not be loaded",
      static_cast<unsigned long long>(stats_.keys_kept));
}

void RdbLoader::EndAtColdKeys() {
  if (!kept_checksum_) return;
  InsertPending(pending_.size());
  if (options_.verify_checksum && *kept_checksum_ != 0 && *kept_checksum_ != reader_->Checksum()) {
    reader_->Fail("RDB CRC error: the checksum of the file is wrong");
  }
  reader_->SkipRest();
  done_ = reader_->ok();
}

void RdbLoader::ReadColdArchive(std::string listed) {
  if (reader_->U8() != kColdArchiveStop || options_.cold_archive == nullptr) {
    return reader_->Fail(
        "it is a checkpoint of a cluster's node, and lacks the keys of its disk tier. BGSAVE "
        "writes all keys");
  }
  if (!kept_checksum_) *options_.cold_archive = std::move(listed);
}

void RdbLoader::ReadEnd() {
  InsertPending(pending_.size());
  const uint64_t sum = reader_->Checksum();
  if (stats_.version >= 5) {
    const uint64_t written = reader_->U64();
    if (reader_->ok() && options_.verify_checksum && written != 0 && written != sum) {
      reader_->Fail(Format(
          "RDB CRC error: the checksum of the file is wrong: %016llx is written, %016llx it is",
          static_cast<unsigned long long>(written), static_cast<unsigned long long>(sum)));
    }
  }
  const std::string refusal = modules_.Refusal();
  if (!refusal.empty()) reader_->Fail(refusal);
  done_ = reader_->ok();
}

const TypeOps* RdbLoader::OpsFor(uint8_t byte) {
  const uint8_t rdb_type = HashTemplates::PlainTypeOf(stats_.version, byte);
  if (const TypeOps* ops = OpsOfRdbValue(*types_, rdb_type, *reader_)) return ops;
  constexpr uint8_t kPathHashOfValkey = 23;
  const bool is_path_hash = IsRdbVersionOfValkey(stats_.version) && byte == kPathHashOfValkey;
  const std::string type = is_path_hash ? "path hash" : RdbTypeName(byte);
  reader_->Fail(Format("key '%s' holds a %s, which this version of Torc cannot load",
                       ShownData(key_).c_str(), type.c_str()));
  return nullptr;
}

uint32_t RdbLoader::Clock() const {
  const AccessClock& clock = first_shard_->pools().ClockOf(db_, key_);
  if (clock.kind() == ClockKind::kLfu) {
    return frequency_ >= 0 ? clock.ClockForCount(static_cast<uint32_t>(frequency_)) : clock.Fresh();
  }
  return idle_s_ >= 0 ? clock.ClockForIdleMs(idle_s_ * 1000) : clock.Fresh();
}

void RdbLoader::ReadRecord(uint8_t byte) {
  // Kept rows that no field has claimed by now are another snapshot's.
  if (first_shard_->tier() != nullptr && options_.takes_kept_tier)
    first_shard_->tier()->shared().kept().reset();
  reader_->StringInto(&key_);
  if (!reader_->ok()) return;
  const TypeOps* ops = OpsFor(byte);
  if (ops == nullptr) return;
  const ValueLimits& limits = first_shard_->options().limits;
  const LoadedValue value = templates_.Load(stats_.version, byte, *reader_, *ops, limits);
  const int64_t expiry_ms = std::exchange(expiry_ms_, Entry::kNoExpiry);
  if (!reader_->ok()) return;
  if (const std::string corrected = reader_->TakeCorrection(); !corrected.empty()) {
    NoteCorrection(corrected);
  }
  const bool expired = expiry_ms != Entry::kNoExpiry && expiry_ms < options_.now.value();
  // Where replication goes on from this file, keys end only by the primary's DEL.
  const bool keeps_expired = options_.keep_expired || stats_.stream_position >= 0;
  last_passed_over_ = value.empty || (expired && !keeps_expired);
  if (value.unknown_module.has_value()) {
    modules_.NoteKey(
        *value.unknown_module);  // refused at the end, when it is known how many there are
  } else if (value.empty) {
    ++stats_.keys_empty;
  } else if (last_passed_over_) {
    ++stats_.keys_expired;
    FreeLoadedValue(*ops, value);
  } else {
    Entry* entry = MakeLoadedEntry(key_, value, expiry_ms, Clock());
    const KeyRef key = first_shard_->Ref(entry->key());
    owner_of_(key.partition).partitions().PrefetchAdopt(db_, key);
    pending_.push_back({entry, key, db_});
    ++(expired && !options_.keep_expired ? stats_.keys_expired : stats_.keys_loaded);
    if (pending_.size() == kPendingKeys) InsertPending(kBatchKeys);
    // So many large values might not fit into memory.
    if (pending_.size() > 1 && (first_shard_->tier() != nullptr || options_.visit_key))
      InsertPending(1);
  }
  idle_s_ = -1;
  frequency_ = -1;
}

void RdbLoader::NoteCorrection(const std::string& what) {
  constexpr uint64_t kToldMax = 20;
  if (++stats_.keys_corrected > kToldMax) return;
  Log(LogLevel::kWarning, "key '%s': %s", ShownData(key_).c_str(), what.c_str());
}

void RdbLoader::InsertPending(size_t count) {
  size_t at = 0;
  for (; at < count; ++at) {
    Pending& pending = pending_[at];
    if (options_.visit_key) [[unlikely]] {
      options_.visit_key(pending.db, *pending.entry);
      if (pending.entry->boxed()) first_shard_->ops(*pending.entry).free_value(pending.entry);
      Entry::Delete(pending.entry);
      continue;
    }
    Keyspace& owner = owner_of_(pending.key.partition);
    const Keyspace::Found found = owner.Peek(pending.db, pending.key);
    if (found && options_.replace) {
      owner.Remove(pending.db, pending.key, found);
    } else if (found) {
      reader_->Fail(Format("key '%s' is there twice", ShownData(pending.key.text).c_str()));
      break;
    }
    pending.entry = owner.packing().PackLoaded(pending.entry);
    pending.key.text = pending.entry->key();
    const size_t bytes_before = owner.usage().data_bytes();
    owner.Adopt(pending.db, pending.key, pending.entry);
    const size_t loaded_bytes = owner.usage().data_bytes() - bytes_before;
    if (owner.tier() != nullptr && pending.db != kSystemDb) [[unlikely]] {
      owner.tier()->spiller().Relieve({pending.db, pending.key.partition, pending.entry});
      owner.tier()->spiller().WaitForDisk();
    }
    owner.packing().NoteLoaded(loaded_bytes);
  }
  pending_.erase(pending_.begin(), pending_.begin() + static_cast<ptrdiff_t>(at));
}

}  // namespace torc
