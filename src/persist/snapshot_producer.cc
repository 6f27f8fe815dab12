#include "persist/snapshot_producer.h"

#include <algorithm>
#include <utility>

#include "persist/rdb_format.h"

namespace torc {
namespace {

// Looked at per slice: entries of which few bytes come, or none, take their time as well.
constexpr size_t kEntriesPerStep = 1500;
constexpr size_t kEntriesPerSilentStep = 5000;
constexpr size_t kFreedItemsPerStep = 2000;

void Opcode(RdbWriter& writer, RdbOpcode opcode) {
  writer.U8(static_cast<uint8_t>(opcode));
}

void WriteRecordHead(const Keyspace& keyspace, const Entry& entry, RdbAccess access,
                     RdbWriter& writer) {
  if (entry.has_expiry()) {
    Opcode(writer, RdbOpcode::kExpiryMs);
    writer.MsTime(entry.expiry_ms());
  }
  const AccessClock& clock = keyspace.access_clock();
  if (access == RdbAccess::kIdleTime) {
    Opcode(writer, RdbOpcode::kIdle);
    writer.Length(static_cast<uint64_t>(std::max<int64_t>(clock.IdleMs(entry) / 1000, 0)));
  } else if (access == RdbAccess::kFrequency) {
    Opcode(writer, RdbOpcode::kFreq);
    writer.U8(static_cast<uint8_t>(clock.DecayedCount(entry)));
  }
}

}  // namespace

void WriteRdbRecord(const Keyspace& keyspace, const Entry& entry, RdbAccess access,
                    RdbWriter& writer, RdbDialect dialect) {
  const TypeOps& ops = keyspace.ops(entry);
  WriteRecordHead(keyspace, entry, access, writer);
  if (dialect != RdbDialect::kOwn && ops.save_in_dialect != nullptr &&
      ops.save_in_dialect(entry, dialect, writer)) [[unlikely]]
    return;
  writer.U8(ops.rdb_type(entry));
  writer.String(entry.key());
  WriteRdbValue(ops, entry, writer);
}

void WriteRdbValue(const TypeOps& ops, const Entry& entry, RdbWriter& writer) {
  ops.save(entry, writer);
  if (entry.has_parts_deadline()) [[unlikely]]
    ops.save_deadlines(entry, writer);
  if (ops.save_beside != nullptr) ops.save_beside(entry, writer);
}

SnapshotProducer::SnapshotProducer(Keyspace* keyspace, SnapshotOptions options)
    : keyspace_(keyspace), options_(options), walking_(options.walks) {
  if (walking_) keyspace_->snapshot().Begin(this);
}

SnapshotProducer::~SnapshotProducer() {
  Abandon();
  while (Step(0)) {
  }
}

void SnapshotProducer::SelectDb(DbIndex db, RdbWriter& writer) {
  Opcode(writer, RdbOpcode::kSelectDb);
  writer.Length(db.value());
}

void SnapshotProducer::Visit(DbIndex db, const Entry& entry) {
  // To find an entry in memory and to look for what repeats in it takes as long as so many bytes.
  constexpr size_t kEntryWorkBytes = 256;
  if (db == kSystemDb && !options_.with_system) return;
  ++key_count_;
  const TypeOps& ops = keyspace_->ops(entry);
  work_bytes_ +=
      kEntryWorkBytes + entry.size_bytes() + ops.outside_bytes(entry) + entry.packing().text_bytes;
  std::unique_ptr<ClonedValue> clone;
  // A clone saves itself in this server's own form.
  const bool may_differ = options_.dialect != RdbDialect::kOwn && ops.save_in_dialect != nullptr;
  if (entry.boxed() && ops.clone != nullptr && !may_differ) clone = ops.clone(entry);
  if (clone != nullptr) {
    Clone& place = clones_.emplace_back();
    RdbWriter writer(&place.head, {.compress = options_.compress});
    SelectDb(db, writer);
    WriteRecordHead(*keyspace_, entry, options_.access, writer);
    writer.U8(ops.rdb_type(entry));
    writer.String(entry.key());
    place.value = std::move(clone);
    return;
  }
  RdbWriter writer(value_ != nullptr ? &behind_ : &out_, {.compress = options_.compress});
  if (selected_ != db) SelectDb(db, writer);
  selected_ = db;
  WriteRdbRecord(*keyspace_, entry, options_.access, writer, options_.dialect);
}

// Goes on with a large value; false if there is none.
bool SnapshotProducer::SaveCloned(size_t bytes_max) {
  if (value_ == nullptr) {
    if (clones_.empty()) return false;
    out_.Append(clones_.front().head.view());
    value_ = std::move(clones_.front().value);
    clones_.pop_front();
    // Its database is not that of the record before.
    selected_.reset();
  }
  RdbWriter writer(&out_, {.compress = options_.compress});
  if (!value_->SaveSome(writer, bytes_max)) {
    value_.reset();
    out_.Append(behind_.view());
    behind_.Release();
  }
  return true;
}

bool SnapshotProducer::Step(size_t bytes_max) {
  if (abandoned_) {
    size_t items = kFreedItemsPerStep;
    while (!clones_.empty() && items > 0) {
      if (clones_.front().value->FreeSome(items)) return true;
      clones_.pop_front();
      items /= 2;
    }
  } else if (SaveCloned(bytes_max)) {
    return true;
  }
  work_bytes_ = 0;
  work_bytes_max_ = bytes_max;
  if (walking_) {
    walking_ = keyspace_->snapshot().Advance(abandoned_ ? kEntriesPerSilentStep : kEntriesPerStep);
  }
  return walking_ || !clones_.empty();
}

void SnapshotProducer::Abandon() {
  if (abandoned_) return;
  abandoned_ = true;
  if (walking_) keyspace_->snapshot().Abandon();
  if (value_ != nullptr) clones_.push_front({Buffer(), std::move(value_)});
  out_.Release();
  behind_.Release();
}

void SnapshotProducer::GiveRoom(Buffer used) {
  constexpr size_t kRoomMax = size_t{256} << 10;
  if (out_.capacity() > 0 || used.capacity() > kRoomMax || abandoned_) return;
  out_ = std::move(used);
  out_.Clear();
}

Buffer SnapshotProducer::TakeBytes() {
  Buffer taken;
  taken.Swap(out_);
  // What comes next may be written behind another shard's records.
  if (value_ == nullptr) selected_.reset();
  return taken;
}

}  // namespace torc
