#include "persist/cold_export.h"

#include <algorithm>
#include <utility>

#include "base/log.h"
#include "base/text.h"
#include "persist/rdb_format.h"
#include "persist/rdb_writer.h"
#include "store/tier/keyspace_tier.h"

namespace torc {
namespace {

constexpr size_t kColdPieceBytes = size_t{256} << 10;
constexpr int kColdPiecesAtOnce = 32;

void AppendAuxField(std::string_view name, std::string_view value, Buffer* out) {
  RdbWriter writer(out);
  writer.U8(static_cast<uint8_t>(RdbOpcode::kAux));
  writer.String(name);
  writer.String(value);
}

void LogNotKept(const Status& status) {
  Log(LogLevel::kWarning,
      "The state of the disk tier cannot be kept: %s. The snapshot has all keys, but the next "
      "start "
      "must load them all. Check space and permissions in tier-dir",
      status.message().c_str());
}

}  // namespace

ColdExport::ColdExport(std::span<Keyspace* const> shards, Disk* disk, ColdStore::Purpose purpose)
    : disk_(disk),
      tier_(&shards.front()->tier()->shared()),
      keeps_(purpose == ColdStore::Purpose::kToKeep) {
  const KeyspaceOptions& options = shards.front()->options();
  head_.snapshot_id = tier_->NewSnapshotId();
  head_.hash_seed = options.hash_seed;
  head_.partition_count = options.partition_count;
  for (const Keyspace* shard : shards) {
    for (const DbIndex db : shard->NonEmptyDatabases()) {
      for (int i = 0; i < options.partition_count; ++i) {
        const PartitionId partition(static_cast<uint16_t>(i));
        const ColdTable* const cold = shard->TableOf(db, partition)->cold.get();
        if (cold == nullptr || cold->filter.size() == 0) continue;
        tables_.push_back({{db, partition, cold->id}, cold->filter.size()});
      }
    }
  }
  std::ranges::sort(tables_, {}, [](const Table& table) { return table.place.table; });
  snapshot_ = tier_->store().TakeSnapshot(tables_.empty() ? ColdStore::Purpose::kToRead : purpose);
}

void ColdExport::AppendHeaderField(Buffer* out) const {
  if (keeps_ && !tables_.empty()) {
    AppendAuxField(kTierIdField, DecimalText::Unsigned(head_.snapshot_id).view(), out);
  }
}

void ColdExport::KeepStore() {
  if (!keeps_ || tables_.empty()) return;
  StatusOr<std::string> directory = snapshot_->Keep();
  if (!directory.ok()) return LogNotKept(directory.status());
  kept_directory_ = std::move(*directory);
}

Status ColdExport::WriteMark(RdbFileWriter* file) {
  Buffer mark;
  AppendAuxField(kColdKeysField, "", &mark);
  TORC_RETURN_IF_ERROR(file->Append(mark.view()));
  head_.checksum = file->checksum();
  if (!kept_directory_.empty()) kept_.emplace(disk_, kept_directory_, head_);
  return Status::Ok();
}

Status ColdExport::AppendRecord(const RowName& name, const ColdRow& head, Buffer* out) {
  std::optional<ColdRow> row = head;
  if (head.value.empty()) {
    TORC_RETURN_IF_ERROR(ReadRow(*snapshot_, name, RowSize::kLarge, &body_));
    row = ColdRow::Parse(body_);
  }
  if (!row || row->value.empty()) return DamagedRow();
  RdbWriter writer(out, {.compress = false});
  if (row->facts.has_expiry()) {
    writer.U8(static_cast<uint8_t>(RdbOpcode::kExpiryMs));
    writer.MsTime(row->facts.expiry_ms);
  }
  writer.Bytes(row->value.substr(0, 1));  // the type
  writer.String(name.key);
  writer.Bytes(row->value.substr(1));
  if (kept_) kept_->AddRow(name.hash, row->facts);
  ++table_rows_;
  ++key_count_;
  return Status::Ok();
}

Status ColdExport::AppendRows(Buffer* out) {
  const Table& table = tables_[current_];
  if (table_rows_ == 0) {
    RdbWriter writer(out);
    writer.U8(static_cast<uint8_t>(RdbOpcode::kSelectDb));
    writer.Length(table.place.db.value());
    if (kept_) kept_->BeginTable(table.place);
  }
  Status appended;
  bool has_more = false;
  const auto append = [&](const RowName& name, const ColdRow& head) {
    // Rows with the same hash stay together, since the next piece begins at a hash.
    has_more = out->size() >= kColdPieceBytes && table_rows_ > 0 && name.hash != next_hash_;
    next_hash_ = name.hash;
    if (!has_more) appended = AppendRecord(name, head, out);
    return !has_more && appended.ok();
  };
  TORC_RETURN_IF_ERROR(ScanHeads(*snapshot_, table.place.table, {.first = next_hash_}, append));
  if (!appended.ok() || has_more) return appended;
  if (table_rows_ != table.row_count) return Status::Corruption("the disk tier has lost keys");
  if (kept_) kept_->EndTable();
  ++current_;
  next_hash_ = table_rows_ = 0;
  return Status::Ok();
}

StatusOr<bool> ColdExport::WriteSome(RdbFileWriter* file) {
  if (tables_.empty()) return false;
  if (!std::exchange(has_mark_, true)) TORC_RETURN_IF_ERROR(WriteMark(file));
  Buffer out;
  for (int i = 0; i < kColdPiecesAtOnce && current_ < tables_.size(); ++i) {
    if (Status read = AppendRows(&out); !read.ok()) {
      tier_->NoteUnreadable(read);
      return Status::IoError("the disk tier cannot be read: " + read.message());
    }
    TORC_RETURN_IF_ERROR(file->Append(out.view()));
    out.Clear();
  }
  return current_ < tables_.size();
}

void ColdExport::Finish(bool is_saved) {
  if (is_saved && keeps_) {
    if (const Status kept = kept_ ? kept_->Finish() : Status::Ok(); !kept.ok()) LogNotKept(kept);
    snapshot_->ReplaceKept();
  }
  kept_.reset();
  snapshot_.reset();
}

}  // namespace torc
