#include "store/key_sampler.h"

#include <algorithm>
#include <array>

#include "base/prefetch.h"
#include "store/keyspace.h"
#include "store/tier/keyspace_tier.h"

namespace torc {
namespace {

// Databases are few; partitions may be many, and are about equally full.
template <typename Weight>
size_t PickDatabase(const std::vector<std::unique_ptr<Database>>& databases, Rng& rng,
                    Weight&& weight) {
  uint64_t total = 0;
  for (const auto& database : databases) total += database == nullptr ? 0 : weight(*database);
  if (total == 0) return databases.size();
  uint64_t at = rng.Below(total);
  size_t i = 0;
  for (;; ++i) {
    const uint64_t own = databases[i] == nullptr ? 0 : weight(*databases[i]);
    if (at < own) return i;
    at -= own;
  }
}

// A random table that has what is looked for. In a cluster long runs of tables are other nodes': to
// go on from a random place would nearly always find the first one behind such a run.
template <typename Has>
size_t PickTable(const Database& database, Rng& rng, Has&& has) {
  const size_t count = database.tables.size();
  size_t at = count == 1 ? 0 : static_cast<size_t>(rng.Below(count));
  for (size_t i = 1; i < count && !has(database.tables[at]); ++i) {
    at = static_cast<size_t>(rng.Below(count));
  }
  for (size_t i = 0; i < count && !has(database.tables[at]); ++i) at = (at + 1) % count;
  return at;
}

PartitionId Partition(size_t table) {
  return PartitionId(static_cast<uint16_t>(table));
}

}  // namespace

size_t KeySampler::Sample(KeyScope scope, std::span<SampledKey> out) {
  if (scope == KeyScope::kVolatile) return SampleVolatile(out);
  const size_t db = PickDatabase(keyspace_->databases_, keyspace_->rng_,
                                 [](const Database& database) { return database.key_count; });
  if (db == keyspace_->databases_.size()) return 0;
  const Database& database = *keyspace_->databases_[db];
  const size_t at =
      PickTable(database, keyspace_->rng_, [](const EntryTable& table) { return !table.empty(); });
  size_t count = 0;
  database.tables[at].SampleRun(keyspace_->rng_, out.size(), [&](Entry* entry) {
    PrefetchLine(entry);
    if (keyspace_->locks_.IsLocked(*entry)) return;
    out[count++] = {DbIndex(static_cast<uint32_t>(db)), Partition(at), entry};
  });
  return count;
}

size_t KeySampler::SampleVolatile(std::span<SampledKey> out) {
  constexpr size_t kLookedAtMax = 64;
  constexpr int kTriesMax = 8;
  const size_t db = PickDatabase(keyspace_->databases_, keyspace_->rng_,
                                 [](const Database& database) { return database.expiry_count; });
  if (db == keyspace_->databases_.size()) return 0;
  const Database& database = *keyspace_->databases_[db];
  size_t count = 0;
  for (int tries = 0; tries < kTriesMax && count == 0; ++tries) {
    const size_t at = PickTable(database, keyspace_->rng_, [](const EntryTable& table) {
      return table.least_rank() != kNoRank;
    });
    database.tables[at].SampleRanked(keyspace_->rng_, kLookedAtMax, [&](Entry* entry) {
      if (entry->has_expiry() && !keyspace_->locks_.IsLocked(*entry)) {
        out[count++] = {DbIndex(static_cast<uint32_t>(db)), Partition(at), entry};
      }
      return count < out.size();
    });
  }
  if (count > 0) return count;
  // They are rare: the index of deadlines finds one, and forgets where there are none any more.
  SampleEarliest([&](const SampledKey& key) {
    if (count < out.size()) out[count++] = key;
  });
  return count;
}

size_t KeySampler::SampleEarliest(absl::FunctionRef<void(const SampledKey& key)> show) {
  // A segment's rank may be too low; having been visited it is right, and the next one may be
  // lower.
  constexpr int kVisitsMax = 64;
  size_t count = 0;
  for (int visits = 0; visits < kVisitsMax && count == 0; ++visits) {
    SampledKey key;
    EntryTable* lowest = nullptr;
    for (size_t db = 0; db < keyspace_->databases_.size(); ++db) {
      if (keyspace_->databases_[db] == nullptr || keyspace_->databases_[db]->expiry_count == 0)
        continue;
      std::vector<PartitionTable>& tables = keyspace_->databases_[db]->tables;
      for (size_t at = 0; at < tables.size(); ++at) {
        if (tables[at].least_rank() >= (lowest == nullptr ? kNoRank : lowest->least_rank()))
          continue;
        lowest = &tables[at];
        key = {DbIndex(static_cast<uint32_t>(db)), Partition(at), nullptr};
      }
    }
    if (lowest == nullptr) return 0;
    uint64_t earliest = kNoRank;
    const auto note = [&](Entry* entry) {
      if (entry->has_expiry())
        earliest = std::min(earliest, static_cast<uint64_t>(entry->expiry_ms()));
      return EntryTable::Visit::kKeep;
    };
    const EntryTable::SegmentView segment = lowest->LowestRanked();
    lowest->VisitLowest(SIZE_MAX, note, [](Entry*) {});
    const bool is_lowest = visits + 1 == kVisitsMax || earliest <= lowest->least_rank();
    if (earliest == kNoRank || !is_lowest) continue;
    segment.ForEach([&](Entry* entry) {
      if (!entry->has_expiry() || keyspace_->locks_.IsLocked(*entry)) return;
      ++count;
      key.entry = entry;
      show(key);
    });
  }
  return count;
}

bool KeySampler::StillThere(const SampledKey& key, uint64_t hash) const {
  const EntryTable* table = keyspace_->TableOf(key.db, key.partition);
  return table != nullptr && !keyspace_->locks_.IsLocked(hash) &&
         table->Find(hash, [&](const Entry* entry) { return entry == key.entry; });
}

Entry* KeySampler::EntryOfHash(DbIndex db, PartitionId partition, uint64_t hash) const {
  const EntryTable* const table = keyspace_->TableOf(db, partition);
  if (table == nullptr) return nullptr;
  const auto slot = table->Find(
      hash, [&](const Entry* entry) { return keyspace_->HashOf(entry->key()) == hash; });
  return slot ? slot.entry() : nullptr;
}

SampledKey KeySampler::FindOnTrial(const S3Fifo::Arrival& arrival) const {
  SampledKey key{DbIndex(arrival.db), PartitionId(arrival.partition), nullptr};
  Entry* const entry = EntryOfHash(key.db, key.partition, arrival.hash);
  if (entry != nullptr && !S3Fifo::Established(entry->clock()) &&
      !keyspace_->locks_.IsLocked(arrival.hash))
    key.entry = entry;
  return key;
}

void KeySampler::EmitEvicted(DbIndex db, std::string_view key) {
  ++keyspace_->stats_.evicted_keys;
  if (keyspace_->pools_.active()) ++keyspace_->pools_.Of(db, key).stats.evicted_keys;
  if (!keyspace_->feed_->active()) return;
  const std::array<std::string_view, 2> args = {"DEL", key};
  const KeyEvent event{EventClass::kEvicted, "evicted", key, db};
  keyspace_->feed_->EmitUnit(
      {.db = db, .args = args, .events = {&event, 1}, .cause = Cause::kEviction, .client = {}});
}

void KeySampler::Evict(const SampledKey& key, uint64_t hash) {
  const EntryTable* table = keyspace_->TableOf(key.db, key.partition);
  const auto slot = table->Find(hash, [&](const Entry* entry) { return entry == key.entry; });
  const KeyRef ref{key.entry->key(), hash, key.partition};
  keyspace_->BeforeWrite(key.db, key.partition, key.entry);
  EmitEvicted(key.db, ref.text);
  keyspace_->Remove(key.db, ref, {slot, key.entry}, Removal::kEviction);
}

const Entry* KeySampler::RandomKey(DbIndex db, UnixMs now) {
  constexpr int kColdTriesMax = 10;
  const Database* const database = keyspace_->Get(db);
  for (int tries = 0; database != nullptr && tries < kColdTriesMax; ++tries) {
    if (database->cold_counts.keys == 0) break;
    if (keyspace_->rng_.Below(keyspace_->KeyCount(db)) >= database->cold_counts.keys) break;
    if (const Entry* const entry = keyspace_->tier_->RandomCold(db, now)) return entry;
  }
  return RandomKeyInMemory(db, now);
}

const Entry* KeySampler::RandomKeyInMemory(DbIndex db, UnixMs now) {
  constexpr int kTriesMax = 100;
  const Database* database = keyspace_->Get(db);
  if (database == nullptr || database->key_count == 0) return nullptr;
  for (int tries = 0; tries < kTriesMax; ++tries) {
    // A partition in proportion to its keys, then a fair entry of it.
    uint64_t at = keyspace_->rng_.Below(database->key_count);
    for (const EntryTable& table : database->tables) {
      if (at >= table.size()) {
        at -= table.size();
        continue;
      }
      const Entry* entry = table.Sample(keyspace_->rng_);
      if (!entry->ExpiredAt(now)) return entry;
      break;
    }
  }
  return nullptr;
}

// All samples are drawn in one walk over the partitions, of which a node has a thousand.
int64_t KeySampler::AverageTtlMs(DbIndex db, UnixMs now) {
  const Database* database = keyspace_->Get(db);
  if (database == nullptr || database->expiry_count == 0 || database->key_count == 0) return 0;
  std::array<uint64_t, 32> places;
  for (uint64_t& place : places) place = keyspace_->rng_.Below(database->key_count);
  std::ranges::sort(places);
  __extension__ __int128 sum_ms = 0;
  int64_t count = 0;
  size_t next = 0;
  uint64_t passed = 0;  // keys
  for (const EntryTable& table : database->tables) {
    for (passed += table.size(); next < places.size() && places[next] < passed; ++next) {
      const Entry* const entry = table.Sample(keyspace_->rng_);
      if (!entry->has_expiry() || entry->ExpiredAt(now)) continue;
      sum_ms += entry->expiry_ms() - now.value();
      ++count;
    }
  }
  return count == 0 ? 0 : static_cast<int64_t>(sum_ms / count);
}

}  // namespace torc
