#include "persist/cold_export.h"

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "base/log.h"
#include "base/text.h"
#include "base/user_data.h"
#include "persist/rdb_format.h"
#include "persist/rdb_writer.h"
#include "store/tier/keyspace_tier.h"

namespace torc {
namespace {

constexpr size_t kColdPieceBytes = size_t{1} << 20;
constexpr int kColdPiecesAtOnce = 8;

void LogNotKept(const Status& status) {
  Log(LogLevel::kWarning,
      "The state of the disk tier cannot be kept: %s. The snapshot has all keys, but the next "
      "start "
      "must load them all. Check space and permissions in tier-dir",
      status.message().c_str());
}

}  // namespace

ColdExport::ColdExport(std::span<Keyspace* const> shards, Disk* disk, ColdStore::Purpose purpose,
                       std::string archive)
    : disk_(disk),
      tier_(&shards.front()->tier()->shared()),
      keeps_(purpose == ColdStore::Purpose::kToKeep),
      skips_damaged_(tier_->options().skips_damaged),
      archive_(std::move(archive)) {
  const KeyspaceOptions& options = shards.front()->options();
  head_.snapshot_id = tier_->NewSnapshotId();
  head_.hash_seed = options.hash_seed;
  head_.partition_count = options.partition_count;
  for (const Keyspace* shard : shards) {
    for (const DbIndex db : shard->NonEmptyDatabases()) {
      for (int i = 0; i < options.partition_count; ++i) {
        const PartitionId partition(static_cast<uint16_t>(i));
        ColdTable* const cold = shard->TableOf(db, partition)->cold.get();
        if (cold == nullptr || cold->filter.size() == 0) continue;
        tables_.push_back({.place = {db, partition, cold->id},
                           .counts = {cold->filter.size(), cold->row_expiries},
                           .bytes = cold->row_bytes,
                           .filter = keeps_ ? cold->filter.TakeImage() : nullptr});
      }
    }
  }
  std::ranges::sort(tables_, {}, [](const TableOfRows& table) { return table.place.table; });
  snapshot_ = tier_->store().TakeSnapshot(tables_.empty() ? ColdStore::Purpose::kToRead : purpose);
}

void ColdExport::AppendHeaderField(Buffer* out) const {
  if (keeps_ && !tables_.empty()) {
    RdbWriter(out).Aux(kTierIdField, DecimalText::Unsigned(head_.snapshot_id).view());
  }
}

void ColdExport::KeepStore() {
  if (!keeps_ || tables_.empty()) return;
  const StatusOr<std::string> directory = snapshot_->Keep();
  if (directory.ok()) {
    kept_.emplace(disk_, *directory, head_);
  } else {
    LogNotKept(directory.status());
  }
  for (TableOfRows& table : tables_) {
    if (kept_) kept_->AddTable(table);
    table.filter.reset();
  }
}

Status ColdExport::WriteMark(RdbFileWriter* file) {
  Buffer mark;
  RdbWriter(&mark).Aux(kColdKeysField, "");
  TORC_RETURN_IF_ERROR(file->Append(mark.view()));
  head_.checksum = file->checksum();
  return Status::Ok();
}

Status ColdExport::WriteArchived(RdbFileWriter* file) {
  std::string listed;
  ByteWriter list(&listed);
  list.U64(head_.snapshot_id);
  for (const TableOfRows& table : tables_) {
    list.Varint(table.place.db.value());
    list.Varint(table.place.table);
    list.Varint(table.counts.keys);
    key_count_ += table.counts.keys;
  }
  Buffer field;
  RdbWriter(&field).Aux(kColdArchiveField, listed);
  RdbWriter(&field).U8(kColdArchiveStop);
  return file->Append(field.view());
}

Status ColdExport::Unreadable(const Status& read, const RowName& name) {
  tier_->damaged().Note(read, name);
  const std::string what = name.hash == 0 ? "some keys" : "the key '" + ShownData(name.key) + "'";
  const std::string cause = what + " cannot be read from the disk tier: " + read.message();
  if (IsPassingFailure(read)) return Status::IoError(cause);
  if (skips_damaged_) return Status::Ok();
  return Status::IoError(cause + ". Delete damaged keys, or set tier-skip-damaged-keys");
}

Status ColdExport::AppendRecord(const RowName& name, const std::optional<ColdRow>& row,
                                Buffer* out) {
  if (!row || row->value.empty()) return Unreadable(DamagedRow(), name);
  RdbWriter writer(out, {.compress = false});
  if (row->facts.has_expiry()) {
    writer.U8(static_cast<uint8_t>(RdbOpcode::kExpiryMs));
    writer.MsTime(row->facts.expiry_ms);
  }
  writer.Bytes(row->value.substr(0, 1));  // the type
  writer.String(name.key);
  writer.Bytes(row->value.substr(1));
  ++table_rows_;
  ++key_count_;
  return Status::Ok();
}

// Each body is a read of its own, anywhere on the disk.
Status ColdExport::AppendLarge(std::vector<ColdJob::Item> rows, Buffer* out) {
  snapshot_->ReadTogether(rows.size(), [&](size_t i) {
    rows[i].status = ReadRow(*snapshot_, rows[i].name(), RowSize::kLarge, &rows[i].bytes);
  });
  for (const ColdJob::Item& row : rows) {
    TORC_RETURN_IF_ERROR(row.status.ok() ? AppendRecord(row.name(), ColdRow::Parse(row.bytes), out)
                                         : Unreadable(row.status, row.name()));
  }
  return Status::Ok();
}

Status ColdExport::AppendRows(Buffer* out) {
  const TableOfRows& table = tables_[current_];
  if (table_rows_ == 0) {
    RdbWriter writer(out);
    writer.U8(static_cast<uint8_t>(RdbOpcode::kSelectDb));
    writer.Length(table.place.db.value());
  }
  Status appended;
  bool has_more = false;
  uint64_t bytes = 0;
  std::vector<ColdJob::Item> large;
  const auto append = [&](const RowName& name, const ColdRow& head) {
    // Rows with the same hash stay together, since the next piece begins at a hash.
    has_more = bytes >= kColdPieceBytes && name.hash != next_hash_;
    next_hash_ = name.hash;
    if (has_more) return false;
    bytes += head.facts.bytes();
    if (head.value.empty()) {
      large.push_back({.place = table.place, .hash = name.hash, .key = std::string(name.key)});
    } else {
      appended = AppendRecord(name, head, out);
    }
    return appended.ok();
  };
  const RowName unknown{.table = table.place.table, .key = {}};
  Status damage = Status::Corruption("it has lost them");
  const Status scanned =
      ScanReadableHeads(*snapshot_, unknown.table, {.first = next_hash_}, append, &damage);
  if (!scanned.ok()) return Unreadable(scanned, unknown);
  if (appended.ok()) appended = AppendLarge(std::move(large), out);
  if (!appended.ok() || has_more) return appended;
  // Damage is no loss if all keys that were there have been deleted.
  if (table_rows_ != table.counts.keys) TORC_RETURN_IF_ERROR(Unreadable(damage, unknown));
  skipped_count_ += table.counts.keys - std::min<uint64_t>(table_rows_, table.counts.keys);
  ++current_;
  next_hash_ = table_rows_ = 0;
  return Status::Ok();
}

StatusOr<bool> ColdExport::WriteSome(RdbFileWriter* file) {
  if (tables_.empty()) return false;
  if (kept_ && !archive_.empty()) {
    const Status archived = snapshot_->Archive(std::exchange(archive_, {}), head_.snapshot_id);
    if (archived.ok()) {
      TORC_RETURN_IF_ERROR(WriteArchived(file));
      return false;
    }
    Log(LogLevel::kWarning,
        "The checkpoint cannot share the disk tier's files, and copies all keys: %s. Check the "
        "disks of dir and tier-dir",
        archived.message().c_str());
  }
  if (!std::exchange(has_mark_, true)) TORC_RETURN_IF_ERROR(WriteMark(file));
  Buffer out;
  for (int i = 0; i < kColdPiecesAtOnce && current_ < tables_.size(); ++i) {
    TORC_RETURN_IF_ERROR(AppendRows(&out));
    TORC_RETURN_IF_ERROR(file->Append(out.view()));
    out.Clear();
  }
  return current_ < tables_.size();
}

void ColdExport::Finish(bool is_saved) {
  if (is_saved && skipped_count_ > 0) {
    Log(LogLevel::kWarning, "The snapshot lacks %llu damaged keys (tier-skip-damaged-keys)",
        static_cast<unsigned long long>(skipped_count_));
  }
  if (is_saved && keeps_) {
    if (const Status kept = kept_ ? kept_->Finish(head_.checksum) : Status::Ok(); !kept.ok())
      LogNotKept(kept);
    snapshot_->ReplaceKept();
  }
  kept_.reset();
  snapshot_.reset();
}

}  // namespace torc
