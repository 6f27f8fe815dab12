#include "persist/aof_writer.h"

#include <utility>

#include "base/check.h"
#include "base/crc.h"
#include "base/small_file.h"
#include "base/text.h"
#include "persist/aof_note.h"
#include "persist/aof_record.h"
#include "resp/resp_text.h"

namespace torc {
namespace {

// A batch in the file is about this long at most: a reader looks at one batch at a time.
constexpr size_t kBatchBytesMax = size_t{256} << 10;
// What may stand behind the last note, where not every write has one: a note is as long as a small
// command.
constexpr size_t kUnnotedBytesMax = size_t{1} << 10;
// What a shard wrote is copied if it is less. More is taken with its memory: copying cost as much
// as the checksum and half of the write together.
constexpr size_t kCopiedBytesMax = size_t{16} << 10;
constexpr size_t kSparesMax = 8;
constexpr size_t kSpareBytesMax = size_t{512} << 10;

}  // namespace

Status AofWriter::Open(std::unique_ptr<File> file, const AofFileState& state) {
  uint32_t crc = state.crc;
  std::string head;
  AppendHead(&head, state.id, state.position, &crc);
  TORC_RETURN_IF_ERROR(WriteAll(file.get(), head));
  TORC_RETURN_IF_ERROR(file->Sync());
  const uint64_t durable_bytes = state.size_bytes + head.size();
  std::string mark;
  AppendDurableMark(&mark, state.id, durable_bytes, &crc);
  TORC_RETURN_IF_ERROR(WriteAll(file.get(), mark));
  file_ = std::move(file);
  id_ = state.id;
  crc_ = crc;
  position_ = noted_position_ = flushed_position_ = durable_position_ = marked_position_ =
      state.position;
  written_bytes_ = durable_bytes + mark.size();
  durable_bytes_ = durable_bytes;
  selected_db_.reset();
  unix_s_ = 0;
  return Status::Ok();
}

Status AofWriter::Rotate(std::unique_ptr<File> next, uint64_t id) {
  TORC_RETURN_IF_ERROR(Flush());
  if (dirty()) TORC_RETURN_IF_ERROR(Sync());
  return Open(std::move(next), {.size_bytes = 0, .crc = 0, .position = position_, .id = id});
}

Buffer AofWriter::NewPiece() {
  if (spares_.empty()) return {};
  Buffer piece = std::move(spares_.back());
  spares_.pop_back();
  return piece;
}

void AofWriter::Append(std::string_view bytes) {
  if (out_.empty()) out_.push_back(NewPiece());
  out_.back().Append(bytes);
  unwritten_bytes_ += bytes.size();
}

void AofWriter::SelectFor(const AofBatch& batch) {
  if (selected_db_ != batch.first_db) {
    const std::string number(DecimalText(int64_t{batch.first_db.value()}).view());
    Buffer select;
    const std::string_view words[] = {kLogSelect, number};
    AppendRequest(&select, words);
    crc_ = Crc32c(crc_, select.view());
    Append(select.view());
    position_ += select.size();
  }
  selected_db_ = batch.last_db;
}

void AofWriter::Add(AofBatch&& batch) {
  if (batch.empty()) return;
  const int64_t unix_s = batch.unix_ms / 1000;
  if (options_->timestamps && unix_s > unix_s_) {
    EndBatch();
    std::string note;
    AppendTime(&note, unix_s, &crc_);
    Append(note);
    unix_s_ = unix_s;
  }
  SelectFor(batch);
  const size_t size_bytes = batch.bytes.size();
  crc_ = Crc32c(crc_, batch.bytes.view());
  position_ += size_bytes;
  if (size_bytes <= kCopiedBytesMax || batch.bytes.free_bytes() < kLogNoteBytesMax) {
    Append(batch.bytes.view());
  } else {
    out_.push_back(std::exchange(batch.bytes, NewPiece()));
    unwritten_bytes_ += size_bytes;
  }
  if (position_ - noted_position_ >= kBatchBytesMax) EndBatch();
}

void AofWriter::EndBatch() {
  if (noted_position_ == position_) return;
  std::string note;
  AppendBatchEnd(&note, position_, &crc_);
  Append(note);
  noted_position_ = position_;
}

Status AofWriter::Flush(Vouch vouch) {
  if (failed_) return Status::IoError("the log was given up after a failed fsync");
  if (vouch == Vouch::kNow || position_ - noted_position_ > kUnnotedBytesMax) EndBatch();
  while (!out_.empty()) {
    Buffer& piece = out_.front();
    while (!piece.empty()) {
      const auto count = file_->Write(piece.view());
      if (!count.ok()) return count.status();
      if (*count == 0) return Status::ResourceExhausted("the disk takes nothing more");
      piece.Consume(*count);
      unwritten_bytes_ -= *count;
      written_bytes_ += *count;
    }
    if (spares_.size() < kSparesMax && piece.capacity() <= kSpareBytesMax) {
      spares_.push_back(std::move(piece));
    }
    out_.pop_front();
  }
  flushed_position_ = position_;
  return Status::Ok();
}

Status AofWriter::Sync() {
  if (failed_) return Status::IoError("the log was given up after a failed fsync");
  const Flushed before = flushed();
  return EndSync(before, file_->Sync());
}

Status AofWriter::EndSync(Flushed flushed, Status synced) {
  if (!synced.ok()) {
    failed_ = true;
    return synced;
  }
  durable_bytes_ = flushed.file_bytes;
  durable_position_ = flushed.position;
  return synced;
}

void AofWriter::MarkDurable() {
  if (marked_position_ == durable_position_ || failed_) return;
  TORC_CHECK(unwritten_bytes() == 0, "a mark goes behind what was flushed");
  std::string mark;
  AppendDurableMark(&mark, id_, durable_bytes_, &crc_);
  Append(mark);
  marked_position_ = durable_position_;
}

}  // namespace torc
