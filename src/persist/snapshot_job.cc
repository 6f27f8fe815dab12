#include "persist/snapshot_job.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "persist/cold_export.h"

namespace torc {
namespace {

// Handed to the worker in pieces of this size: what it does with one, the shards on its core may
// have to wait for.
constexpr size_t kPieceBytes = 128 << 10;
// Room for pieces is used again: memory that is new to the process costs more than to fill it.
constexpr size_t kPieceRoom = kPieceBytes + 2 * SnapshotJob::kStepBytes;
constexpr size_t kSparePiecesMax = SnapshotJob::kUnwrittenBytesMax / kPieceBytes;

}  // namespace

SnapshotJob::SnapshotJob(std::span<Keyspace* const> shards, Disk* disk, WorkQueue* queue,
                         Options options)
    : queue_(queue), file_(std::make_unique<RdbFileWriter>(disk, std::move(options.file))) {
  WriteRdbHeader(options.header, shards, &gathered_);
  for (Keyspace* shard : shards) {
    for (const DbIndex db : shard->NonEmptyDatabases()) key_count_expected_ += shard->KeyCount(db);
    producers_.push_back(std::make_unique<SnapshotProducer>(shard, options.snapshot));
  }
  if (shards.empty() || shards.front()->tier() == nullptr) return;
  using Purpose = ColdStore::Purpose;
  cold_ = std::make_unique<ColdExport>(shards, disk,
                                       options.is_for_start ? Purpose::kToKeep : Purpose::kToRead,
                                       std::move(options.cold_archive));
  ++in_flight_;
  queue_->Run([this] { cold_->KeepStore(); }, [this] { --in_flight_; });
  cold_->AppendHeaderField(&gathered_);
}

SnapshotJob::~SnapshotJob() {
  TORC_CHECK(in_flight_ == 0, "a job ends when its worker has");
}

uint64_t SnapshotJob::key_count() const {
  uint64_t count = cold_ == nullptr ? 0 : cold_->key_count();
  for (const auto& producer : producers_) count += producer->key_count();
  return count;
}

size_t SnapshotJob::untaken_bytes() const {
  size_t bytes = 0;
  for (const auto& producer : producers_) bytes += producer->pending_bytes();
  return bytes;
}

uint64_t SnapshotJob::EstimatedBytes() const {
  const uint64_t keys = key_count();
  if (keys == 0) return 0;
  const auto made_bytes = static_cast<double>(written_bytes_ + unwritten_bytes_ + gathered_.size());
  return static_cast<uint64_t>(made_bytes * static_cast<double>(key_count_expected_) /
                               static_cast<double>(keys));
}

void SnapshotJob::Fail(Status status) {
  if (!status_.ok()) return;
  status_ = std::move(status);
  for (const auto& producer : producers_) producer->Abandon();
  gathered_.Release();
}

void SnapshotJob::Cancel() {
  if (phase_ < Phase::kFinishing) Fail(Status::Unavailable("the snapshot was cancelled"));
}

// The worker appends `bytes`, or with `finish` ends the file; what came of it comes back here.
void SnapshotJob::Submit(Buffer bytes) {
  struct Piece {
    Buffer bytes;
    Status status;
  };
  // Owned by the two functions, which are copyable as std::function demands.
  auto* piece = new Piece{std::move(bytes), {}};
  const size_t size_bytes = piece->bytes.size();
  unwritten_bytes_ += size_bytes;
  ++in_flight_;
  queue_->Run([this, piece] { piece->status = file_->Append(piece->bytes.view()); },
              [this, piece, size_bytes] {
                unwritten_bytes_ -= size_bytes;
                --in_flight_;
                if (piece->status.ok()) written_bytes_ += size_bytes;
                if (!piece->status.ok()) Fail(std::move(piece->status));
                piece->bytes.Clear();
                const bool is_usual = piece->bytes.capacity() <= 2 * kPieceRoom;
                if (is_usual && spares_.size() < kSparePiecesMax) {
                  spares_.push_back(std::move(piece->bytes));
                }
                delete piece;
              });
}

void SnapshotJob::Gather(Buffer made) {
  if (made.size() >= kPieceBytes && gathered_.empty()) return Submit(std::move(made));
  if (gathered_.capacity() == 0) {
    if (!spares_.empty()) {
      gathered_ = std::move(spares_.back());
      spares_.pop_back();
    }
    gathered_.Reserve(kPieceRoom);
  }
  gathered_.Append(made.view());
  producers_[current_]->GiveRoom(std::move(made));
  if (gathered_.size() >= kPieceBytes) Submit(std::exchange(gathered_, Buffer()));
}

void SnapshotJob::EndProducing() {
  if (status_.ok() && !gathered_.empty()) Submit(std::exchange(gathered_, Buffer()));
  if (cold_ == nullptr) return Finish();
  phase_ = Phase::kCopyingCold;
}

// The worker does it alone, in pieces between which it takes other work.
void SnapshotJob::CopyColdKeys() {
  auto has_more = std::make_shared<StatusOr<bool>>(false);
  ++in_flight_;
  queue_->Run([this, has_more] { *has_more = cold_->WriteSome(file_.get()); },
              [this, has_more] {
                --in_flight_;
                written_bytes_ = file_->size_bytes();
                if (!has_more->ok()) Fail(has_more->status());
                status_.ok() && **has_more ? CopyColdKeys() : Finish();
              });
}

void SnapshotJob::Finish() {
  phase_ = Phase::kFinishing;
  auto* result = new Status;
  const bool keep = status_.ok();
  ++in_flight_;
  queue_->Run(
      [this, result, keep] {
        if (keep) *result = file_->Finish();
        if (keep && result->ok()) file_bytes_ = file_->size_bytes();
        if (cold_ != nullptr) cold_->Finish(keep && result->ok());
      },
      [this, result] {
        --in_flight_;
        if (!result->ok()) Fail(std::move(*result));
        delete result;
        file_.reset();  // removes what did not become a file
        phase_ = Phase::kDone;
      });
}

void SnapshotJob::StepToEnd() {
  while (!done()) {
    if (!Step() && !done()) queue_->Wait();
  }
}

bool SnapshotJob::Step() {
  if (phase_ == Phase::kCopyingCold && in_flight_ == 0) status_.ok() ? CopyColdKeys() : Finish();
  if (phase_ != Phase::kProducing) return false;
  if (unwritten_bytes_ >= kUnwrittenBytesMax && status_.ok()) return false;
  if (producers_.empty()) {  // functions alone
    EndProducing();
    return false;
  }
  SnapshotProducer& producer = *producers_[current_];
  const bool more = producer.Step(kStepBytes);
  if (status_.ok()) Gather(producer.TakeBytes());
  // The others gather what is written to, or evicted, on their side: that must not pile up.
  for (size_t i = current_ + 1; i < producers_.size() && producer.at_record_end(); ++i) {
    if (status_.ok() && producers_[i]->pending_bytes() >= kStepBytes)
      Gather(producers_[i]->TakeBytes());
  }
  if (more) return true;
  if (++current_ < producers_.size()) return true;
  EndProducing();
  return phase_ == Phase::kCopyingCold;
}

}  // namespace torc
