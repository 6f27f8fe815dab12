#pragma once

// ColdExport: the part of a snapshot that comes from the disk tier. The file has all keys: first those
// that have no row, then a mark, then all rows, copied by the worker from a snapshot of the store.
//
// A snapshot that the next start will load also *keeps* the store's state of that instant. A loader
// that finds it stops at the mark. Without it, the loader reads on: so the tier's folder can be lost
// or damaged at any time, and any server can load the file.
//
// A cluster's checkpoints are too frequent for that copy. They have an *archive* of the store beside
// the file instead, and a list of its tables in place of the rows (cold_import.h).

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/buffer.h"
#include "persist/kept_tier.h"
#include "persist/rdb_file.h"
#include "store/keyspace.h"
#include "store/tier/cold_job.h"

namespace torc {

// AUX fields: the first, before all keys, has the snapshot's id; the second is the mark.
inline constexpr std::string_view kTierIdField = "torc-tier";
inline constexpr std::string_view kColdKeysField = "torc-cold-keys";

// In place of the mark. A byte follows that is no record, so that whoever does not know the field
// refuses the file.
inline constexpr std::string_view kColdArchiveField = "torc-cold-archive";
inline constexpr uint8_t kColdArchiveStop = 200;

class ColdExport {
 public:
  // Takes the snapshot, on the shards' thread. They must have a tier. The disk must outlive it.
  // `archive`: its path, with kToKeep; empty: none.
  ColdExport(std::span<Keyspace* const> shards, Disk* disk, ColdStore::Purpose purpose,
             std::string archive);

  void AppendHeaderField(Buffer* out) const;
  // Any thread.
  uint64_t key_count() const { return key_count_.load(std::memory_order_relaxed); }

  // --- On the worker's thread, in this order
  // As soon as may be: no key is spilled until it is done.
  void KeepStore();
  // Appends some megabytes. Returns whether there is more.
  StatusOr<bool> WriteSome(RdbFileWriter* file);
  // `is_saved`: the file is whole and durable.
  void Finish(bool is_saved);

 private:
  Status WriteMark(RdbFileWriter* file);
  Status WriteArchived(RdbFileWriter* file);
  Status AppendRecord(const RowName& name, const std::optional<ColdRow>& row, Buffer* out);
  // Notes a failed read. Returns the error that ends the snapshot, unless such keys are left out.
  Status Unreadable(const Status& read, const RowName& name);
  Status AppendLarge(std::vector<ColdJob::Item> rows, Buffer* out);
  // Goes on with the current table until `out` is full or the table ends.
  Status AppendRows(Buffer* out);

  Disk* disk_;
  Tier* tier_;
  const bool keeps_;
  const bool skips_damaged_;
  KeptTier head_;
  std::vector<TableOfRows> tables_;  // by id
  std::unique_ptr<ColdSnapshot> snapshot_;
  std::string archive_;
  std::optional<KeptTierWriter> kept_;
  bool has_mark_ = false;
  size_t current_ = 0;
  uint64_t next_hash_ = 0;
  uint64_t table_rows_ = 0;  // of the current table, so far
  uint64_t skipped_count_ = 0;
  std::atomic<uint64_t> key_count_{0};
};

}  // namespace torc
