#include "lsm/lsm_store.h"

#include <rocksdb/db.h>
#include <rocksdb/perf_context.h>
#include <rocksdb/utilities/checkpoint.h>
#include <rocksdb/write_batch.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <mutex>
#include <set>
#include <thread>
#include <utility>

#include "base/log.h"
#include "base/memory.h"
#include "lsm/kept_scrub.h"
#include "lsm/lsm_archive.h"
#include "lsm/reader_pool.h"
#include "lsm/rocks_encryption.h"
#include "lsm/rocks_options.h"
#include "lsm/rocks_retries.h"
#include "lsm/tier_folder.h"
#include "net/thread_start.h"

namespace torc {
namespace {

using ErasedKeys = std::set<std::string, std::less<>>;

// What could not be erased yet.
struct Erasures {
  void AddTo(rocksdb::WriteBatch* batch) const {
    for (const std::string& key : keys) batch->Delete(key).PermitUncheckedError();
    for (const auto& [from, to] : ranges) batch->DeleteRange(from, to).PermitUncheckedError();
  }

  ErasedKeys keys;
  std::vector<std::pair<std::string, std::string>> ranges;  // of keys that are never read again
};

Status StatusOfRocks(const rocksdb::Status& status) {
  if (status.ok()) return Status::Ok();
  if (status.IsNotFound()) return Status::NotFound({});
  if (status.IsIncomplete()) return Status::Unavailable({});
  return status.IsCorruption() ? Status::Corruption(status.ToString())
                               : Status::IoError(TextOfRocks(status));
}

std::unique_ptr<rocksdb::Env> EnvOfStore(const LsmOptions& options, const std::string& folder) {
  const auto encrypted = options.keys.empty() ? nullptr : EncryptedRocksEnv({options.keys.front()});
  return RetryingRocksEnv(encrypted ? *encrypted : *rocksdb::Env::Default(), folder,
                          options.BufferBytes());
}

enum class Stall : uint8_t { kRefuse, kWait };

rocksdb::WriteOptions WriteOptionsFor(Stall stall) {
  rocksdb::WriteOptions options;
  options.disableWAL = true;
  options.no_slowdown = stall == Stall::kRefuse;
  return options;
}

class RocksStore final : public LsmStore {
 public:
  explicit RocksStore(LsmOptions options)
      : options_(std::move(options)),
        folder_(options_.directory),
        env_(EnvOfStore(options_, folder_.live())),
        scrub_(options_.keys),
        pool_(options_.read_threads + 1) {}  // one may be compacting
  ~RocksStore() override {
    StopThreads();
    db_.reset();  // its threads may report damage until then
  }
  Status OpenDatabase();

  const std::string& kept_directory() const override { return kept_directory_; }
  void Tidy(uint64_t live_bytes) override;
  void StopThreads() override;

  Status Get(std::string_view key, std::string* value) override;
  Status Scan(std::string_view from, std::string_view to, const Visit& visit) override;
  Status Put(std::span<const Pair> pairs) override;
  void Erase(std::span<const std::string> keys) override;
  void EraseRange(std::string from, std::string to) override;
  void AwaitRoom() override;
  std::unique_ptr<ColdSnapshot> TakeSnapshot(Purpose purpose) override;
  void Run(std::function<void()> work) override { pool_.Run(std::move(work)); }
  ColdStoreStats stats() override;

 private:
  class Snapshot;

  Status GetAt(const rocksdb::Snapshot* instant, std::string_view key, std::string* value);
  Status ScanAt(const rocksdb::Snapshot* instant, std::string_view from, std::string_view to,
                const ErasedKeys& hidden, const Visit& visit);
  Status Judged(const rocksdb::Status& read);
  void NoteDamage();
  Status Write(rocksdb::WriteBatch* batch, Stall stall);
  // Returns when all rows are in files.
  Status FlushBuffers();
  // Writes the pending erasures.
  Status CatchUp();
  uint64_t Property(const std::string& name) const;
  uint64_t FileBytes() const;
  // Asks RocksDB itself, whose events may report the end of one error after the start of the next.
  bool IsStopped();
  void Compact(uint64_t live_bytes);
  void WarnIfSlow();
  void ScrubKept();

  LsmOptions options_;
  TierFolder folder_;
  std::string kept_directory_;
  std::unique_ptr<rocksdb::Env> env_;
  std::shared_ptr<RocksEvents> events_ = std::make_shared<RocksEvents>([this] { NoteDamage(); });
  std::unique_ptr<rocksdb::DB> db_;
  KeptScrub scrub_;

  std::mutex pending_mutex_;
  Erasures pending_;
  std::atomic<bool> has_pending_{false};
  std::atomic<int> freeze_count_{0};  // snapshots that wait to be kept
  std::atomic<int> snapshot_count_{0};
  std::atomic<bool> is_damaged_{false};
  std::atomic<bool> was_stopped_{false};  // at the last Tidy
  std::atomic<uint64_t> disk_reads_{0};
  std::atomic<uint64_t> put_bytes_{0};

  std::atomic<int> wait_count_{0};  // calls of AwaitRoom since the last Tidy
  int64_t slow_ticks_ = 0;  // calls of Tidy in a row with many of those; negative after a warning
  std::atomic<bool> is_tidying_{false};
  int64_t rest_ticks_ = 0;  // calls of Tidy until the next compaction may begin; the tidier's
  ReaderPool pool_;         // last: its work uses the rest
};

class RocksStore::Snapshot final : public ColdSnapshot {
 public:
  Snapshot(RocksStore* store, Purpose purpose)
      : store_(store), is_freezing_(purpose == Purpose::kToKeep) {
    const std::lock_guard lock(store_->pending_mutex_);
    if (is_freezing_) ++store_->freeze_count_;
    ++store_->snapshot_count_;
    if (purpose != Purpose::kToUndo) pending_ = store_->pending_;
    instant_ = store_->db_->GetSnapshot();
  }
  ~Snapshot() override {
    Thaw();
    store_->db_->ReleaseSnapshot(instant_);
    --store_->snapshot_count_;
    if (!directory_.empty()) TierFolder::Remove(directory_);
  }

  Status Get(std::string_view key, std::string* value) override {
    return pending_.keys.contains(key) ? Status::NotFound({}) : store_->GetAt(instant_, key, value);
  }
  Status Scan(std::string_view from, std::string_view to, const Visit& visit) override {
    return store_->ScanAt(instant_, from, to, pending_.keys, visit);
  }

  // Not on the pool, where the reads of clients would wait behind these.
  void ReadTogether(size_t count, const std::function<void(size_t)>& read) override {
    constexpr size_t kReadsPerThreadMin = 16;
    std::atomic<size_t> next{0};
    const auto work = [&] {
      for (size_t i = next++; i < count; i = next++) read(i);
    };
    std::vector<std::jthread> helpers;
    while (helpers.size() <
           std::min(store_->options_.read_threads / 2, count / kReadsPerThreadMin)) {
      helpers.emplace_back([&] {
        BeginThread("torc-tier-scan");
        work();
      });
    }
    work();
  }
  // Nothing has been written since the instant, so the database as it is now is what is kept.
  StatusOr<std::string> Keep() override {
    rocksdb::WriteBatch batch;
    pending_.AddTo(&batch);
    Status kept = batch.Count() == 0 ? Status::Ok() : store_->Write(&batch, Stall::kWait);
    if (kept.ok()) kept = store_->FlushBuffers();
    rocksdb::Checkpoint* made = nullptr;
    if (kept.ok()) kept = StatusOfRocks(rocksdb::Checkpoint::Create(store_->db_.get(), &made));
    const std::unique_ptr<rocksdb::Checkpoint> checkpoint(made);
    const std::string directory = store_->folder_.NextKept();
    if (kept.ok()) kept = StatusOfRocks(checkpoint->CreateCheckpoint(directory));
    Thaw();
    if (!kept.ok()) return kept;
    return directory_ = directory;
  }
  // A read that fails meanwhile deletes the kept state.
  Status Archive(const std::string& path, uint64_t id) override {
    TORC_RETURN_IF_ERROR(MakeLsmArchive(directory_, path, id));
    return store_->is_damaged_ ? Status::IoError("the tier has failed to read one of them")
                               : Status::Ok();
  }
  void ReplaceKept() override {
    if (store_->is_damaged_) directory_.clear();
    store_->scrub_.SetDirectory(directory_);
    store_->folder_.RemoveKeptBut(directory_);
    directory_.clear();
  }

 private:
  void Thaw() {
    if (std::exchange(is_freezing_, false)) --store_->freeze_count_;
  }

  RocksStore* store_;
  bool is_freezing_;
  Erasures pending_;
  const rocksdb::Snapshot* instant_;
  std::string directory_;
};

Status RocksStore::OpenDatabase() {
  const auto open_live = [this] {
    rocksdb::DB* opened = nullptr;
    rocksdb::Options rocks = RocksOptionsFor(options_, env_.get(), events_);
    rocks.create_if_missing = kept_directory_.empty();
    const rocksdb::Status status = rocksdb::DB::Open(rocks, folder_.live(), &opened);
    db_.reset(opened);
    return status.ok() ? Status::Ok() : Status::IoError(TextOfRocks(status));
  };
  const auto kept = folder_.Prepare();
  if (kept.ok()) kept_directory_ = kept->value_or("");
  Status opened = kept.ok() ? open_live() : kept.status();
  if (opened.ok()) {
    scrub_.SetDirectory(kept_directory_);
    return opened;
  }
  kept_directory_.clear();
  TORC_RETURN_IF_ERROR(folder_.Clear());
  TORC_RETURN_IF_ERROR(open_live());
  Log(LogLevel::kWarning, "What the disk tier has kept cannot be opened, and is deleted: %s",
      opened.message().c_str());
  return Status::Ok();
}

void RocksStore::StopThreads() {
  if (db_ != nullptr) db_->DisableManualCompaction();
  pool_.Stop();
}

// --- Reading

// A kept state shares its files with this one, and the next start must not meet the same damage.
void RocksStore::NoteDamage() {
  if (is_damaged_.exchange(true)) return;
  scrub_.SetDirectory("");
  folder_.RemoveKeptBut("");
}

Status RocksStore::Judged(const rocksdb::Status& read) {
  if (read.ok() || read.IsNotFound()) return StatusOfRocks(read);
  if (LacksResources(read)) return Status::ResourceExhausted(TextOfRocks(read));
  NoteDamage();
  return Status::IoError(TextOfRocks(read));
}

Status RocksStore::GetAt(const rocksdb::Snapshot* instant, std::string_view key,
                         std::string* value) {
  rocksdb::ReadOptions options;
  options.snapshot = instant;
  const rocksdb::PerfContext& counts = *rocksdb::get_perf_context();
  const uint64_t reads_before = counts.block_read_count + counts.blob_read_count;
  const rocksdb::Status read = db_->Get(options, key, value);
  if (instant == nullptr) {
    disk_reads_ += counts.block_read_count + counts.blob_read_count - reads_before;
  }
  return Judged(read);
}

Status RocksStore::Get(std::string_view key, std::string* value) {
  if (has_pending_) {
    const std::lock_guard lock(pending_mutex_);
    if (pending_.keys.contains(key)) return Status::NotFound({});
  }
  return GetAt(nullptr, key, value);
}

Status RocksStore::ScanAt(const rocksdb::Snapshot* instant, std::string_view from,
                          std::string_view to, const ErasedKeys& hidden, const Visit& visit) {
  return Judged(
      ScanRocks(db_.get(), instant, {from, to}, [&](std::string_view key, std::string_view value) {
        return hidden.contains(key) || visit(key, value);
      }));
}

Status RocksStore::Scan(std::string_view from, std::string_view to, const Visit& visit) {
  ErasedKeys hidden;
  if (has_pending_) {
    const std::lock_guard lock(pending_mutex_);
    hidden.insert(pending_.keys.lower_bound(from), pending_.keys.lower_bound(to));
  }
  return ScanAt(nullptr, from, to, hidden, visit);
}

// --- Writing. Threads of RocksDB's free what the write buffers allocate.

Status RocksStore::Write(rocksdb::WriteBatch* batch, Stall stall) {
  if (stall == Stall::kRefuse && freeze_count_ > 0) return Status::Unavailable({});
  return StatusOfRocks(db_->Write(WriteOptionsFor(stall), batch));
}

bool RocksStore::IsStopped() {
  const Unmetered unmetered;
  rocksdb::WriteBatch empty;
  return db_->Write(WriteOptionsFor(Stall::kRefuse), &empty).IsIOError();
}

// Once RocksDB 7.8 has recovered from a failed write, its Flush reports success without waiting.
Status RocksStore::FlushBuffers() {
  using Names = rocksdb::DB::Properties;
  TORC_RETURN_IF_ERROR(StatusOfRocks(db_->Flush({})));
  while (Property(Names::kNumImmutableMemTable) > 0) {
    if (events_->is_failing() || IsStopped())
      return Status::IoError("its newest keys cannot be written");
    std::this_thread::sleep_for(std::chrono::milliseconds(1));
  }
  return Property(Names::kNumEntriesActiveMemTable) == 0
             ? Status::Ok()
             : Status::IoError("its newest keys have not been written");
}

Status RocksStore::CatchUp() {
  if (!has_pending_) return Status::Ok();
  const std::lock_guard lock(pending_mutex_);
  // Each try costs as much as there is pending.
  if (freeze_count_ > 0) return Status::Unavailable({});
  rocksdb::WriteBatch batch;
  pending_.AddTo(&batch);
  TORC_RETURN_IF_ERROR(Write(&batch, Stall::kRefuse));
  pending_ = {};
  has_pending_ = false;
  return Status::Ok();
}

Status RocksStore::Put(std::span<const Pair> pairs) {
  if (events_->is_failing()) return Status::IoError({});
  const Unmetered unmetered;
  // Else a pending erasure would hit the new row.
  TORC_RETURN_IF_ERROR(CatchUp());
  size_t bytes = 0;
  for (const Pair& pair : pairs) bytes += pair.key.size() + pair.value.size();
  constexpr size_t kFramingBytes = 48;
  rocksdb::WriteBatch batch(bytes + kFramingBytes);
  for (const Pair& pair : pairs) batch.Put(pair.key, pair.value).PermitUncheckedError();
  TORC_RETURN_IF_ERROR(Write(&batch, Stall::kRefuse));
  put_bytes_.fetch_add(bytes, std::memory_order_relaxed);
  return Status::Ok();
}

void RocksStore::Erase(std::span<const std::string> keys) {
  const Unmetered unmetered;
  rocksdb::WriteBatch batch;
  for (const std::string& key : keys) batch.Delete(key).PermitUncheckedError();
  if (Write(&batch, Stall::kRefuse).ok()) return;
  const std::lock_guard lock(pending_mutex_);
  pending_.keys.insert(keys.begin(), keys.end());
  has_pending_ = true;
}

void RocksStore::EraseRange(std::string from, std::string to) {
  const Unmetered unmetered;
  rocksdb::WriteBatch batch;
  batch.DeleteRange(from, to).PermitUncheckedError();
  if (Write(&batch, Stall::kRefuse).ok()) return;
  const std::lock_guard lock(pending_mutex_);
  pending_.ranges.emplace_back(std::move(from), std::move(to));
  has_pending_ = true;
}

void RocksStore::AwaitRoom() {
  ++wait_count_;
  std::this_thread::sleep_for(std::chrono::milliseconds(2));
}

std::unique_ptr<ColdSnapshot> RocksStore::TakeSnapshot(Purpose purpose) {
  return std::make_unique<Snapshot>(this, purpose);
}

// --- Upkeep

uint64_t RocksStore::Property(const std::string& name) const {
  uint64_t value = 0;
  return db_->GetIntProperty(name, &value) ? value : 0;
}

uint64_t RocksStore::FileBytes() const {
  using Names = rocksdb::DB::Properties;
  return Property(Names::kLiveSstFilesSize) + Property(Names::kLiveBlobFileSize);
}

ColdStoreStats RocksStore::stats() {
  using Names = rocksdb::DB::Properties;
  return {.file_bytes = FileBytes(),
          .memory_bytes =
              Property(Names::kSizeAllMemTables) + Property(Names::kEstimateTableReadersMem),
          .disk_reads = disk_reads_,
          .put_bytes = put_bytes_,
          .written_bytes = events_->written_bytes(),
          .is_failing = events_->is_failing() || (was_stopped_ && IsStopped()),
          .is_damaged = is_damaged_};
}

// The oldest blob files hold the most garbage. Cleaning a third of them when the files are 1.8 times
// the live rows writes each byte less than twice in all.
void RocksStore::Compact(uint64_t live_bytes) {
  constexpr int64_t kRestInVainTicks = 60;
  const uint64_t before = FileBytes();
  const bool is_due = before > live_bytes / 5 * 9 + 4 * options_.BufferBytes();
  // A snapshot needs the garbage.
  if (--rest_ticks_ > 0 || !is_due || snapshot_count_ > 0) return;
  rocksdb::CompactRangeOptions options;
  options.exclusive_manual_compaction = false;
  options.bottommost_level_compaction = rocksdb::BottommostLevelCompaction::kForceOptimized;
  options.blob_garbage_collection_policy = rocksdb::BlobGarbageCollectionPolicy::kForce;
  options.blob_garbage_collection_age_cutoff = before > 3 * live_bytes ? 1 : 1.0 / 3;
  const uint64_t put_before = put_bytes_;
  const bool is_done = db_->CompactRange(options, nullptr, nullptr).ok();
  const bool has_helped = FileBytes() < before - before / 32 + (put_bytes_ - put_before);
  rest_ticks_ = is_done && has_helped ? 0 : kRestInVainTicks;
}

void RocksStore::WarnIfSlow() {
  constexpr int kSlowWaitsMin = 100;
  constexpr int64_t kSlowTicksMax = 5;
  constexpr int64_t kQuietTicks = 600;
  slow_ticks_ = wait_count_.exchange(0) >= kSlowWaitsMin || slow_ticks_ < 0 ? slow_ticks_ + 1 : 0;
  if (slow_ticks_ < kSlowTicksMax) return;
  slow_ticks_ = -kQuietTicks;
  Log(LogLevel::kWarning,
      "The disk tier does not keep up with the writes, so writers wait. Write less, raise "
      "maxmemory, or put tier-dir on a faster disk");
}

void RocksStore::ScrubKept() {
  const Status scrubbed = scrub_.Step();
  if (scrubbed.ok()) return;
  Log(LogLevel::kWarning,
      "What the disk tier has kept for the next start is damaged, and is deleted: %s. Check the "
      "disk of tier-dir",
      scrubbed.message().c_str());
  NoteDamage();
}

void RocksStore::Tidy(uint64_t live_bytes) {
  WarnIfSlow();
  if (is_tidying_.exchange(true)) return;
  pool_.Run([this, live_bytes] {
    was_stopped_ = IsStopped();
    if (!events_->is_failing() && CatchUp().ok()) Compact(live_bytes);
    ScrubKept();
    is_tidying_ = false;
  });
}

}  // namespace

StatusOr<std::unique_ptr<LsmStore>> LsmStore::Open(LsmOptions options) {
  auto store = std::make_unique<RocksStore>(std::move(options));
  TORC_RETURN_IF_ERROR(store->OpenDatabase());
  return std::unique_ptr<LsmStore>(std::move(store));
}

}  // namespace torc
