// WriteAheadLog: new segments, and how a base takes the place of the log before it.

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/log.h"
#include "base/small_file.h"
#include "wal/write_ahead_log.h"

namespace torc::cluster {
namespace {

// A segment has its own name only once its beginning is complete: from then on it ends the one
// before it.
constexpr const char* kNextSegmentName = "temp-log";
// That beginning holds all entries that are not committed, so it is written in pieces.
constexpr size_t kSegmentPieceBytes = size_t{512} << 10;

}  // namespace

Status WriteAheadLog::BeginSegment(const std::function<bool(RecordWriter*)>& add) {
  Disk* const disk = folder_.disk();
  const std::string temporary = folder_.Path(kNextSegmentName);
  auto file = disk->Open(temporary, Disk::Mode::kReplace);
  if (!file.ok()) return file.status();
  // One file object belongs to one thread: syncs have their own.
  auto file_to_sync = disk->Open(temporary, Disk::Mode::kAppend);
  if (!file_to_sync.ok()) return file_to_sync.status();
  Buffer piece;
  AppendFileHead({FileHead::Kind::kSegment, manifest_.log_id, position_}, &piece);
  uint64_t end = position_ + FileHead::kBytes;
  for (bool has_more = true; has_more; piece.Clear()) {
    RecordWriter writer(manifest_.log_id, end, syncer_.synced(), &piece);
    while (has_more && piece.size() < kSegmentPieceBytes) has_more = add(&writer);
    end = writer.Finish();
    TORC_RETURN_IF_ERROR(WriteAll(file->get(), piece.view()));
  }
  TORC_RETURN_IF_ERROR(disk->Rename(temporary, folder_.Path(LogFolder::SegmentName(position_))));
  file_ = std::move(file).value();
  syncer_.AddSegment(position_, std::move(file_to_sync).value());
  segments_.push_back(position_);
  EndData(end);
  written_ = position_;
  return Status::Ok();
}

Status WriteAheadLog::Rotate(std::span<const GroupState> groups) {
  TORC_CHECK(file_ != nullptr && !next_first_.has_value(), "one checkpoint at a time");
  if (state_ != State::kWriting) return trouble_;
  const uint64_t first = position_;
  size_t next = 0;
  TORC_RETURN_IF_ERROR(BeginSegment([&](RecordWriter* writer) {
    if (next == 0) {
      writer->AddMark(RecordKind::kPreamble);
      for (const auto& [group, state] : retired_) writer->AddGroup(group, state);
    }
    if (next == groups.size()) {
      writer->AddMark(RecordKind::kPreambleEnd);
      return false;
    }
    writer->AddGroup(groups[next].group, groups[next].state);
    ++next;
    return true;
  }));
  next_first_ = first;
  return Status::Ok();
}

std::string WriteAheadLog::NextBasePath() const {
  TORC_CHECK(next_first_.has_value(), "after Rotate");
  return folder_.Path(LogFolder::BaseName(*next_first_));
}

void WriteAheadLog::AdoptBase(uint64_t size_bytes, uint64_t checksum,
                              std::function<void(Status)> done) {
  TORC_CHECK(next_first_.has_value() && !adopting_, "after Rotate, once");
  adopting_ = true;
  const uint64_t first = *next_first_;
  const auto kept = std::ranges::upper_bound(segments_, states_.KeptFrom(first)) - 1;
  struct Adoption {
    LogManifest next;
    Status status;
  };
  auto adoption = std::make_shared<Adoption>();
  adoption->next.base = BaseFile{LogFolder::BaseName(first), size_bytes, checksum};
  adoption->next.first = first;
  adoption->next.states_from = *kept;
  adoption->next.synced = written_;
  adoption->status = Status::IoError("the log could not be synced");
  Sync(
      written_,
      [this, adoption, manifest = written_manifest_] {
        LogManifest& next = adoption->next;
        LogManifest written = *manifest;
        written.base = next.base;
        written.first = next.first;
        written.states_from = next.states_from;
        written.synced = next.synced;
        // The base's name, before anything names it.
        adoption->status = folder_.disk()->SyncDirectory(folder_.directory());
        if (adoption->status.ok()) adoption->status = folder_.WriteManifest(written);
        if (!adoption->status.ok()) return;
        *manifest = written;
        // What is not deleted now will be after the next checkpoint or at the next start.
        const Status swept = folder_.Sweep(written, UINT64_MAX);
        if (!swept.ok()) {
          Log(LogLevel::kWarning,
              "Old files of the cluster's log remain: %s. Check space and permissions in dir",
              swept.message().c_str());
        }
      },
      [this, adoption, done = std::move(done)](const Status& /*synced*/) {
        next_first_.reset();
        adopting_ = false;
        if (adoption->status.ok()) {
          manifest_.base = adoption->next.base;
          manifest_.first = adoption->next.first;
          manifest_.states_from = adoption->next.states_from;
          states_.Forget(manifest_.first);
          std::erase_if(segments_, [&](uint64_t at) { return at < manifest_.states_from; });
        }
        if (!ending_) done(adoption->status);
      });
}

void WriteAheadLog::DropBase() {
  if (!next_first_.has_value()) return;
  TORC_CHECK(!adopting_, "AdoptBase has not been called");
  // Deleting a large file takes its time, and there may be none yet.
  Sync(written_, [this, path = NextBasePath()] { (void)folder_.disk()->Remove(path); });
  next_first_.reset();
}

void WriteAheadLog::EndLostTail() {
  Sync(written_, [this, manifest = written_manifest_] {
    LogManifest written = *manifest;
    written.is_whole = true;
    const Status status = folder_.WriteManifest(written);
    if (status.ok()) *manifest = written;
  });
}

}  // namespace torc::cluster
