#pragma once

// One numbered database of a shard: its tables of entries, and what is counted of them.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/hash.h"
#include "base/ids.h"
#include "ds/table.h"
#include "store/access_clock.h"
#include "store/entry.h"
#include "store/keyspace_figures.h"
#include "store/value_limits.h"

namespace torc {

// How the table asks about entries: the hash of the key; as rank, the earliest deadline.
struct EntryTraits {
  using Entry = torc::Entry;
  uint64_t seed = 0;
  uint64_t Hash(const Entry* entry) const { return HashBytes(entry->key(), seed); }
  uint64_t Rank(const Entry* entry) const {
    uint64_t rank = kNoRank;
    if (entry->has_expiry()) rank = static_cast<uint64_t>(entry->expiry_ms());
    if (entry->has_parts_deadline() && entry->parts_deadline_ms() != Entry::kNoPartsDeadline) {
      rank = std::min(rank, static_cast<uint64_t>(entry->parts_deadline_ms()));
    }
    return rank;
  }
};
using EntryTable = Table<EntryTraits>;

class Keyspace;

// A database that clients cannot reach, for a cluster's own records. It moves and is checkpointed with
// its partition, but is never flushed, evicted, counted among the keys or put into a user's snapshot.
inline constexpr DbIndex kSystemDb(INT32_MAX);

// Is told of every change to the boxed or packed values of one table, whatever its cause: a command, expiry,
// eviction, undo or loading. It must not call back into the keyspace.
class TableObserver {
 public:
  virtual ~TableObserver() = default;
  // The value is about to change, and is still whole.
  virtual void OnWriting(const Entry& entry) = 0;
  // The entry is new, or its value or deadline may have changed. Told when the command has ended.
  virtual void OnWritten(const Entry& entry) = 0;
  // The value is whole, unless the same command has made it or OnWriting has told of it.
  virtual void OnRemoved(const Entry& entry) = 0;
  // A key of any type goes from the disk tier. While NeedsValues(), only a damaged one does so.
  virtual void OnRemovedUnread(std::string_view key) = 0;
  virtual bool NeedsValues() const = 0;
};

// The rows that a table has on disk (tier/tier.h). They are erased with it.
struct ColdTable;
struct DropColdTable {
  void operator()(ColdTable* table) const;
};
using ColdTablePtr = std::unique_ptr<ColdTable, DropColdTable>;

// What each pool has in a table (pool/keyspace_pools.h).
struct PoolCensus;
struct DropPoolCensus {
  void operator()(PoolCensus* census) const;
};
class PoolTable;
class DictionaryShelf;

// Keys that are on disk and not in memory.
struct ColdCounts {
  void Add(const ColdCounts& other) {
    keys += other.keys;
    expiries += other.expiries;
  }
  void Subtract(const ColdCounts& other) {
    keys -= other.keys;
    expiries -= other.expiries;
  }

  size_t keys = 0;
  size_t expiries = 0;
};

// One partition of one database: its entries, what is counted of them, and where it stands in a
// snapshot. All of it moves to another keyspace without a look at any entry.
struct PartitionTable : EntryTable {
  explicit PartitionTable(uint64_t hash_seed) : EntryTable(EntryTraits{hash_seed}) {}
  // Bytes of the entries and their values.
  size_t data_bytes() const;
  // These count the keys on disk too; size and empty do not.
  size_t key_count() const { return size() + cold_counts.keys; }
  bool has_keys() const { return key_count() > 0; }

  ColdTablePtr cold;  // null: none of its keys has ever been on disk
  ColdCounts cold_counts;

  // New entries get it. Those with the other one have yet to be shown to the snapshot of `owed_to`.
  bool mark = false;
  Keyspace* owed_to = nullptr;  // null: no snapshot lacks any entry
  DbIndex snapshot_db;          // its database when that snapshot began: SWAPDB may change it
  size_t expiry_count = 0;
  size_t parts_deadline_count = 0;          // of entries whose parts may have deadlines
  std::shared_ptr<TableObserver> observer;  // null: none. It moves with the table
  FiguresByType by_type;
  PackedFigures packed;
  size_t outsized_bytes = 0;  // part of data_bytes: the OutsizedPart of each value
  std::unique_ptr<PoolCensus, DropPoolCensus> census;  // null: there are no pools
};

// A key with what is computed from it once: valid as long as the text it views.
struct KeyRef {
  std::string_view text;
  uint64_t hash = 0;
  PartitionId partition;
};

// Keys are usually short, so calling memcmp would cost more than the comparison itself.
inline bool IsSameKey(std::string_view one, std::string_view other) {
  constexpr size_t kWord = sizeof(uint64_t);
  if (one.size() != other.size()) return false;
  if (one.size() < kWord || one.size() > 8 * kWord) return one == other;
  const auto is_same = [&](size_t at) {
    return LoadLe<uint64_t>(one.data() + at) == LoadLe<uint64_t>(other.data() + at);
  };
  for (size_t at = 0; at < one.size() - kWord; at += kWord) {
    if (!is_same(at)) return false;
  }
  return is_same(one.size() - kWord);
}

// Where a key was found: its table, slot and entry; all null when it was not.
struct FoundEntry {
  EntryTable::Slot slot;
  Entry* entry = nullptr;
  explicit operator bool() const { return entry != nullptr; }
};

// All that a partition holds, in no keyspace: it ends in one's PutPartition or DropPartition.
using PartitionData = std::vector<std::pair<DbIndex, PartitionTable>>;

struct KeyspaceOptions {
  int partition_count = 64;
  uint64_t hash_seed = 0;
  bool shares_seed = false;  // all nodes of its cluster have it, also after a restart
  AccessClockOptions access;
  ValueLimits limits;
  std::shared_ptr<const PoolTable> pools{};         // null: there are no rules
  std::shared_ptr<DictionaryShelf> dictionaries{};  // null: no sweep packs values
};

// One numbered database of a shard.
struct Database {
  std::vector<PartitionTable> tables;  // by partition
  // Sums over the tables; all but the first are of the keys in memory.
  ColdCounts cold_counts;
  size_t key_count = 0;
  size_t expiry_count = 0;
  size_t parts_deadline_count = 0;
  bool counts_as_lazy = false;  // it was flushed, and by a client that did not want to wait
};

}  // namespace torc
