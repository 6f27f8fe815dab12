#pragma once

// Tier: what the shards of a process share of the disk tier (README.md): the store, the settings and
// the count of bytes. ColdTable: the rows of one PartitionTable.

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/buffer.h"
#include "store/database.h"
#include "store/tier/cold_filter.h"
#include "store/tier/cold_row.h"
#include "store/tier/cold_store.h"
#include "store/tier/damaged_rows.h"
#include "torc/env.h"
#include "torc/status.h"

namespace torc {

struct TierOptions {
  // For tests: keys that go to disk before each command, although memory is not short.
  enum class Forced : uint8_t { kNone, kAll, kRandom };

  int64_t disk_bytes_max = 0;  // maxdisk; 0: there is no tier
  std::string directory = "tier";
  int64_t value_bytes_max = 4 << 20;  // a value that takes more memory stays there
  int64_t read_threads = 8;
  int64_t listed_keys_max = 1'000'000;  // KEYS reads no more from the disk
  bool skips_damaged = false;  // snapshots and scans leave damaged keys out, and do not fail
  Forced forced = Forced::kNone;
};

// How values are written into rows (persist/cold_codec.h).
struct ColdCodec {
  void (*encode)(const TypeOps& ops, const Entry& entry, Buffer* out) = nullptr;
  // Returns a new entry that is in no table; null if the value is damaged.
  Entry* (*decode)(const TypeOps& ops, std::string_view key, const ColdRow& row,
                   const ValueLimits& limits) = nullptr;
};

class Tier;

// It belongs to its PartitionTable and moves with it. Its rows are erased when that lets go of it, so a
// flush, its undo, SWAPDB and a change of leader touch no row.
struct ColdTable {
  Tier* tier = nullptr;
  uint64_t id = 0;  // never used again
  ColdFilter filter{};
  uint64_t row_expiries = 0;
  uint64_t row_bytes = 0;
  uint64_t cold_bytes = 0;      // of the rows whose keys are not in memory too
  uint64_t resident_bytes = 0;  // about what those keys still take in memory
  // No such row has an earlier deadline.
  int64_t earliest_ms = kNoColdDeadline;
  // The same among those that have left memory since the last search for due rows began.
  int64_t earliest_new_ms = kNoColdDeadline;
};

// The tables of an earlier run, whose rows the store still has (persist/kept_tier.h).
struct KeptTier {
  struct Table {
    DbIndex db;
    PartitionId partition;
    ColdTablePtr rows;
    ColdCounts counts;
  };
  uint64_t snapshot_id = 0;
  uint64_t checksum = 0;  // of that snapshot's file, up to its cold keys; 0: it has none
  uint64_t hash_seed = 0;
  int partition_count = 0;
  std::vector<Table> tables{};
};

// Thread-safe. It must outlive all keyspaces that use it.
class Tier {
 public:
  // The store and the options must outlive it. `seed` differs from run to run.
  Tier(ColdStore* store, ColdCodec codec, const TierOptions* options, uint64_t seed)
      : store_(store), codec_(codec), options_(options), last_snapshot_id_(seed) {}

  ColdStore& store() const { return *store_; }
  const ColdCodec& codec() const { return codec_; }
  const TierOptions& options() const { return *options_; }

  ColdTablePtr NewTable();
  // At the start, in ascending order of their ids.
  ColdTablePtr KeptTable(uint64_t id);
  uint64_t NewSnapshotId() { return ++last_snapshot_id_; }

  // These change a table's bytes and the sums together.
  void AddRowBytes(ColdTable* table, int64_t bytes);
  void AddColdBytes(ColdTable* table, int64_t bytes);
  void AddResidentBytes(ColdTable* table, int64_t bytes);
  uint64_t row_bytes() const { return row_bytes_.load(std::memory_order_relaxed); }
  uint64_t cold_bytes() const { return cold_bytes_.load(std::memory_order_relaxed); }
  // What cold keys may take: maxdisk, or less if memory cannot keep track of so many.
  int64_t limit_bytes() const {
    return std::min(options_->disk_bytes_max, indexed_bytes_max_.load());
  }
  // Now and then: they may keep three quarters of this memory; 0: any.
  void FitInto(size_t memory_bytes);
  // By how much they exceed the limit; negative: they are below it.
  int64_t excess_bytes() const { return static_cast<int64_t>(cold_bytes()) - limit_bytes(); }
  // Cold keys are evicted down to this too, for the sake of a node that has their copies. It refuses
  // no write.
  void set_ration_bytes(uint64_t bytes) { ration_bytes_ = bytes; }
  bool is_rationed() const { return ration_bytes_ < INT64_MAX; }
  bool is_above_ration() const { return cold_bytes() > ration_bytes_; }
  bool needs_eviction() const { return excess_bytes() > 0 || is_above_ration(); }
  // The share of cold_bytes that available keys have, as far as they may be evicted.
  void AddAvailableBytes(uint64_t bytes) { available_bytes_ += bytes; }  // modulo 2^64
  bool is_mostly_available() const { return available_bytes_ > cold_bytes() / 2; }
  // Grows whenever reads have ended that somebody has waited for.
  uint64_t wake_count() const { return wake_count_; }
  void NoteWake() { ++wake_count_; }
  // The error of a KEYS that would read so many; empty if it may.
  std::string RefusalToList(uint64_t key_count) const;

  // Where data that is on its way to the tier may wait. Nothing there outlives the process.
  void SetSpool(Disk* disk, std::string directory) {
    spool_disk_ = disk;
    spool_directory_ = std::move(directory);
  }
  Disk* spool_disk() const { return spool_disk_; }
  std::string NewSpoolPath() {
    return spool_directory_ + "/spool-" + std::to_string(++spool_count_);
  }

  DamagedRows& damaged() { return damaged_; }
  const DamagedRows& damaged() const { return damaged_; }
  // Grows with each row that is written.
  uint64_t put_count() const { return put_count_.load(std::memory_order_relaxed); }
  void NotePut() { put_count_.fetch_add(1, std::memory_order_relaxed); }
  // Of the shards that share the memory.
  size_t shard_count() const { return std::max<size_t>(shard_count_, 1); }
  void AddShard() { ++shard_count_; }

  // Present from the start until the first snapshot is loaded. Not thread-safe.
  std::optional<KeptTier>& kept() { return kept_; }

 private:
  ColdStore* store_;
  ColdCodec codec_;
  const TierOptions* options_;
  std::atomic<uint64_t> last_table_id_{0};
  std::atomic<uint64_t> last_snapshot_id_;
  std::atomic<uint64_t> row_bytes_{0};
  std::atomic<uint64_t> cold_bytes_{0};
  std::atomic<uint64_t> resident_bytes_{0};
  std::atomic<int64_t> indexed_bytes_max_{INT64_MAX};
  std::atomic<uint64_t> ration_bytes_{UINT64_MAX};
  std::atomic<uint64_t> available_bytes_{0};
  std::atomic<uint64_t> wake_count_{0};
  std::atomic<uint64_t> put_count_{0};
  std::atomic<size_t> shard_count_{0};
  DamagedRows damaged_;
  Disk* spool_disk_ = nullptr;
  std::string spool_directory_;
  std::atomic<uint64_t> spool_count_{0};
  std::optional<KeptTier> kept_;  // last: its tables use the rest
};

}  // namespace torc
