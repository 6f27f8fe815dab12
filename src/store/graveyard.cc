#include "store/graveyard.h"

#include <algorithm>
#include <array>
#include <span>

#include "base/memory.h"
#include "base/prefetch.h"
#include "store/keyspace.h"

namespace torc {
namespace {

// Large values that wait to be freed by slices.
constexpr size_t kDroppedMax = 16;

// About so many elements, of the last values first; returns how many are left of `items_max`.
size_t FreeDropped(std::vector<std::unique_ptr<ClonedValue>>& dropped, size_t items_max) {
  constexpr size_t kSlice = 256;
  while (!dropped.empty() && items_max > 0) {
    const size_t slice = std::min(items_max, kSlice);
    if (!dropped.back()->FreeSome(slice)) dropped.pop_back();
    items_max -= slice;
  }
  return items_max;
}

}  // namespace

void Graveyard::FreeAll(std::vector<std::unique_ptr<Database>>& live) {
  const auto free_all = [this](std::vector<std::unique_ptr<Database>>& databases) {
    for (auto& database : databases) {
      if (database == nullptr) continue;
      for (EntryTable& table : database->tables) {
        table.Clear([this](Entry* entry) { Discard(entry); });
      }
    }
  };
  free_all(live);
  free_all(graveyard_);
  free_all(kept_);
  for (const auto& value : dropped_) {
    while (value->FreeSome(SIZE_MAX)) {
    }
  }
}

void Graveyard::Discard(Entry* entry) {
  if (entry->boxed()) FreeValue(entry);
  Entry::Delete(entry);
}

// How many elements are to be freed: of a string, pages count, if there are many.
size_t Graveyard::ElementsToFree(const Entry& entry) const {
  constexpr size_t kBytesPerElement = 1024;
  const TypeOps& type = keyspace_->ops(entry);
  if (type.clone == nullptr) return 0;
  if (entry.type() != ValueType::kString) return type.length(entry);
  const size_t bytes = type.outside_bytes(entry);
  return bytes < kPurgedWhenFreedBytes ? 0 : bytes / kBytesPerElement;
}

// A large value's nodes are counted references: what `clone` returns shares them, so freeing the
// value itself is quick then and the nodes go with the clone, by and by. Where values are
// dropped faster than that, each drop does its share.
void Graveyard::FreeValue(Entry* entry) {
  constexpr size_t kLargeLength = 1000;
  const TypeOps& type = keyspace_->ops(*entry);
  const size_t elements = ElementsToFree(*entry);
  if (elements >= kLargeLength) {
    if (dropped_.size() >= kDroppedMax) FreeDropped(dropped_, 2 * elements);
    if (std::unique_ptr<ClonedValue> clone = type.clone(*entry)) {
      dropped_.push_back(std::move(clone));
    };
  }
  type.free_value(entry);
}

// Frees up to so many entries of the last flushed database; returns how many it freed.
size_t Graveyard::FreeFlushed(size_t entries_max) {
  Database& database = *graveyard_.back();
  if (database.tables.empty()) {
    graveyard_.pop_back();
    return 0;
  }
  // With no more entries at a time than large values may wait, none of them is freed in a hurry.
  std::array<Entry*, kDroppedMax> taken;
  size_t freed = 0;
  PartitionTable& table = database.tables.back();
  const size_t left = table.FreeSome(std::min(entries_max, taken.size()),
                                     [&](Entry* entry) { taken[freed++] = entry; });
  const std::span<Entry* const> entries(taken.data(), freed);
  for (const Entry* entry : entries) TouchLine(entry);  // their misses overlap
  for (Entry* entry : entries) {
    keyspace_->usage_.CountOut(database, table, *entry);
    Discard(entry);
  }
  graveyard_keys_ -= freed;
  if (database.counts_as_lazy) keyspace_->stats_.lazyfreed_keys += freed;
  if (left == 0) database.tables.pop_back();
  return freed;
}

bool Graveyard::Reclaim(size_t items_max) {
  while (items_max > 0 && has_garbage()) {
    if (!dropped_.empty()) {
      items_max = FreeDropped(dropped_, items_max);
    } else {
      const size_t freed = FreeFlushed(items_max);
      items_max -= std::min(items_max, std::max<size_t>(freed, 1));
    }
  }
  return has_garbage();
}

bool Graveyard::Bury(std::unique_ptr<Database> database) {
  for (PartitionTable& table : database->tables) {
    table.cold.reset();
    table.census.reset();
  }
  graveyard_keys_ += database->key_count;
  const bool is_needed = keyspace_->snapshot_.Needs(database.get());
  (is_needed ? kept_ : graveyard_).push_back(std::move(database));
  return !is_needed;
}

void Graveyard::Bury(PartitionTable table) {
  table.cold.reset();
  table.census.reset();
  if (table.empty()) return;
  auto database = std::make_unique<Database>();
  database->counts_as_lazy = true;
  database->key_count = table.size();
  graveyard_keys_ += table.size();
  const bool is_owed = table.owed_to != nullptr;
  if (is_owed) keyspace_->snapshot_.AddOwed(table.snapshot_db, database.get());
  database->tables.push_back(std::move(table));
  (is_owed ? kept_ : graveyard_).push_back(std::move(database));
}

// Flushed databases that the walk has passed may go now.
void Graveyard::BuryPassed() {
  for (auto& database : kept_) {
    if (keyspace_->snapshot_.Needs(database.get())) continue;
    graveyard_.push_back(std::move(database));
  }
  std::erase(kept_, nullptr);
}

}  // namespace torc
