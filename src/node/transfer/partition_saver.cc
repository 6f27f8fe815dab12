#include "node/transfer/partition_saver.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "base/prefetch.h"
#include "persist/rdb_format.h"
#include "persist/rdb_frame.h"
#include "persist/snapshot_producer.h"
#include "store/tier/keyspace_tier.h"
#include "store/undo_copies.h"

namespace torc::cluster {
namespace {

constexpr size_t kSavedPieceBytes = size_t{64} << 10;
// Bytes copied per step. The target memory may be fresh, and a page fault can take 50 µs in a VM.
constexpr size_t kCopiedStepBytes = size_t{16} << 10;
constexpr size_t kStretchBytes = size_t{512} << 10;
constexpr size_t kSavedStepBytesMax = size_t{512} << 10;
// Bytes of a large value per step. Its members are small, and each costs time.
constexpr size_t kClonedStepBytes = size_t{32} << 10;

// Without access data the receiver would treat all keys as new, and evict them in any order.
RdbAccess AccessOf(EvictionPolicy policy) {
  if (policy == EvictionPolicy::kNoEviction) return RdbAccess::kNone;
  if (ClockKindOf(policy) == ClockKind::kLfu) return RdbAccess::kFrequency;
  return ClockKindOf(policy) == ClockKind::kS3Fifo ? RdbAccess::kNone : RdbAccess::kIdleTime;
}

}  // namespace

struct PartitionSaver::Save {
  Save(Keyspace* keyspace, PartitionId of, UnitNumber asked_as, RdbAccess access)
      : partition(of),
        number(asked_as),
        records(keyspace,
                {.compress = false, .access = access, .with_system = true, .walks = false}) {}

  bool is_paused() const { return waits || awaits_rows; }
  void BeginOpenUnit(const UnitAssembly& units) {
    Buffer bytes;
    bytes.Append(kOpenUnitMagic);
    RdbWriter(&bytes, {.compress = false}).Length(units.OpenBytes());
    state->Add(std::move(bytes));
    open_unit = &units;
  }
  void CopyOpenUnit() {
    const std::string_view bytes = open_unit->ReadOpen(open_offset).substr(0, kSavedPieceBytes);
    open_offset += bytes.size();
    if (!bytes.empty()) return state->Add(bytes);
    open_unit = nullptr;
    state->Add(std::move(head));
  }

  PartitionId partition;
  UnitNumber number;
  SnapshotProducer records;
  std::unique_ptr<PartitionState> state = std::make_unique<PartitionState>();  // null: aborted
  const UnitAssembly* open_unit = nullptr;  // while that is being copied
  size_t open_offset = 0;
  Buffer head;  // of the RDB file, which follows the open unit
  // The remaining databases, each with the keys that the walk must skip.
  std::map<DbIndex, std::set<std::string, std::less<>>> left;
  uint64_t hash = 0;         // in the first remaining database, all keys below this hash are saved
  Buffer made;               // bytes yet to be copied into the state's last piece
  bool is_made = false;      // all records have been produced
  bool waits = false;        // paused until the next stretch is requested
  bool awaits_rows = false;  // of the disk tier
};

PartitionSaver::PartitionSaver(Keyspace* served, Keyspace* copies, ReplicaPost* post)
    : served_(served), copies_(copies), post_(post) {}

PartitionSaver::~PartitionSaver() = default;

// Returns null if the partition has no keys in that database.
const PartitionTable* PartitionSaver::TableOf(DbIndex db, PartitionId partition) const {
  for (const Keyspace* keyspace : {served_, copies_}) {
    if (keyspace->partitions().KeyCount(db, partition) > 0) return keyspace->TableOf(db, partition);
  }
  return nullptr;
}

bool PartitionSaver::has_work() const {
  return !std::ranges::all_of(saves_, &Save::is_paused);
}

void PartitionSaver::NoteColdReads() {
  for (const auto& save : saves_) save->awaits_rows = false;
}

void PartitionSaver::Handle(const ToShard& message, const UnitAssembly& units,
                            EvictionPolicy policy) {
  if (message.number > last_number_) return Begin(message, units, policy);
  const auto save = std::ranges::find(saves_, message.number, &Save::number);
  if (save == saves_.end()) return;
  (*save)->waits = false;
  if (message.kind != ToShard::Kind::kSaveNoMore) return;
  (*save)->records.Abandon();
  saves_.erase(save);
}

void PartitionSaver::Begin(const ToShard& message, const UnitAssembly& units,
                           EvictionPolicy policy) {
  const PartitionId partition = message.partition;
  const UnitNumber number = last_number_ = message.number;
  Save& save =
      *saves_.emplace_back(std::make_unique<Save>(served_, partition, number, AccessOf(policy)));
  WriteRdbHeader({}, {}, &save.head);
  RdbWriter writer(&save.head, {.compress = false});
  for (const Keyspace* keyspace : {served_, copies_}) {
    std::vector<DbIndex> databases = keyspace->NonEmptyDatabases();
    if (keyspace->KeyCount(kSystemDb) > 0) databases.push_back(kSystemDb);
    for (const DbIndex db : databases) {
      const PartitionTable& table = *keyspace->TableOf(db, partition);
      if (!table.has_keys()) continue;
      save.left[db];
      writer.U8(static_cast<uint8_t>(RdbOpcode::kSelectDb));
      writer.Length(db.value());
      writer.U8(static_cast<uint8_t>(RdbOpcode::kResizeDb));
      writer.Length(table.key_count());
      writer.Length(table.expiry_count + table.cold_counts.expiries);
    }
  }
  if (message.with_open_unit) {
    save.BeginOpenUnit(units);
  } else {
    save.state->Add(std::move(save.head));
  }
  post_->Send({.kind = ToConsensus::Kind::kSaveBegan, .partition = partition, .number = number});
}

void PartitionSaver::NoteUnit(PartitionId partition, std::span<const UndoImage> images) {
  for (const auto& save : saves_) {
    if (save->partition != partition) continue;
    KeySet patched;
    for (const UndoImage& image : images) {
      if (image.kind == UndoImage::Kind::kSwap) return GiveUp(partition);
      const auto db = save->left.find(image.db);
      if (db == save->left.end()) continue;
      if (image.kind == UndoImage::Kind::kTable) return GiveUp(partition);
      const std::string_view key = image.key_text();
      const bool is_passed = db == save->left.begin() && served_->HashOf(key) < save->hash;
      if (is_passed || !db->second.emplace(key).second) continue;
      if (image.entry != nullptr) save->records.Visit(image.db, *image.entry);
      if (image.kind == UndoImage::Kind::kRow) {
        torc::Entry* const before = served_->tier()->ReadImage(image);
        if (before == nullptr) return GiveUp(partition);
        save->records.Visit(image.db, *before);
        served_->graveyard().Discard(before);
      } else if (image.patch != nullptr) {
        patched.emplace(image.db, key);
      }
    }
    VisitAsBefore(served_, images, patched, &save->records);
  }
}

void PartitionSaver::GiveUp(PartitionId partition) {
  for (const auto& save : saves_) {
    if (save->partition != partition) continue;
    save->records.Abandon();
    save->state.reset();
    save->open_unit = nullptr;
    save->left.clear();
    save->made.Clear();
    save->waits = false;
  }
}

// Keys move between memory and disk at any time, so each step covers its hashes in both.
void PartitionSaver::WalkWithTier(Save* save) {
  constexpr int kShift = 64 - kTablePositionBits;
  const DbIndex db = save->left.begin()->first;
  save->awaits_rows = served_->tier()->reads().AwaitsRows(
      db, save->partition, {.position = save->hash >> kShift, .with_values = true});
  if (save->awaits_rows) return;
  const auto& done = save->left.begin()->second;
  const Keyspace& holder =
      served_->partitions().KeyCount(db, save->partition) > 0 ? *served_ : *copies_;
  const auto visit = [&](const torc::Entry& entry) {
    if (!done.contains(entry.key())) save->records.Visit(db, entry);
  };
  Status failure;
  save->hash = holder.partitions().ScanPartition(db, save->partition, save->hash >> kShift, visit,
                                                 {.failure = &failure})
               << kShift;
  if (!failure.ok()) return GiveUp(save->partition);
  if (save->hash == 0) save->left.erase(save->left.begin());
}

// Saves one segment of the table, or as much of it as fits in a step.
void PartitionSaver::Walk(Save* save) {
  constexpr size_t kTogether = 32;
  auto& [db, done] = *save->left.begin();
  uint64_t next = 0;
  segment_.clear();
  if (const PartitionTable* const table = TableOf(db, save->partition)) {
    const auto segment = table->SegmentAt(save->hash);
    // The segment may have been merged with one that the walk has passed.
    const bool overlaps = segment.first_hash() < save->hash;
    segment.ForEach([&](const torc::Entry* entry) {
      if (!overlaps || served_->HashOf(entry->key()) >= save->hash) segment_.push_back(entry);
    });
    next = segment.last_hash() + 1;
  }
  for (size_t i = 0; i < segment_.size(); ++i) {
    if (i % kTogether == 0) {
      FetchBlocks<const torc::Entry>({&segment_[i], std::min(segment_.size() - i, kTogether)});
    }
    if (done.contains(segment_[i]->key())) continue;
    save->records.Visit(db, *segment_[i]);
    if (save->records.pending_bytes() < kSavedStepBytesMax) continue;
    for (size_t saved = 0; saved <= i; ++saved) done.emplace(segment_[saved]->key());
    return;
  }
  save->hash = next;
  if (next == 0) save->left.erase(save->left.begin());
}

void PartitionSaver::Make(Save* save) {
  if (save->open_unit != nullptr) return save->CopyOpenUnit();
  if (room_.capacity() > 0) save->records.GiveRoom(std::exchange(room_, {}));
  const bool had_clones = save->records.Step(kClonedStepBytes);
  save->is_made = !had_clones && save->left.empty();
  if (!save->is_made && !had_clones) served_->tier() == nullptr ? Walk(save) : WalkWithTier(save);
  if (save->state == nullptr) return;
  if (!save->is_made && save->records.pending_bytes() < kSavedPieceBytes) return;
  save->made = save->records.TakeBytes();
  if (save->is_made) WriteRdbFooter(nullptr, &save->made);
  if (!save->made.empty()) save->state->pieces.emplace_back().ReserveLast(save->made.size());
}

void PartitionSaver::Copy(Save* save) {
  const std::string_view bytes = save->made.view().substr(0, kCopiedStepBytes);
  save->state->pieces.back().Append(bytes);
  save->state->size_bytes += bytes.size();
  save->made.Consume(bytes.size());
  if (save->made.empty()) room_ = std::exchange(save->made, {});
}

void PartitionSaver::Step() {
  const auto oldest = std::ranges::find(saves_, false, &Save::is_paused);
  Save& save = **oldest;
  save.made.empty() ? Make(&save) : Copy(&save);
  if (!save.made.empty()) return;
  save.waits = !save.is_made && save.state != nullptr && save.state->size_bytes >= kStretchBytes;
  if (!save.is_made && !save.waits) return;
  if (save.waits) save.state->has_more = true;
  post_->Send({.kind = ToConsensus::Kind::kSaved,
               .partition = save.partition,
               .number = save.number,
               .state = std::exchange(save.state, std::make_unique<PartitionState>())});
  if (save.is_made) saves_.erase(oldest);
}

}  // namespace torc::cluster
