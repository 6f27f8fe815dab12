#include "wal/log_reader.h"

#include <algorithm>
#include <utility>

#include "base/crc.h"
#include "base/text.h"

namespace torc::cluster {
namespace {

constexpr size_t kWindowBytes = size_t{1} << 20;

}  // namespace

StatusOr<FileWindow> FileWindow::Open(Disk* disk, const std::string& path) {
  FileWindow window;
  auto file = disk->Open(path, Disk::Mode::kRead);
  if (!file.ok()) return file.status();
  window.file_ = std::move(file).value();
  const auto size_bytes = window.file_->Size();
  if (!size_bytes.ok()) return size_bytes.status();
  window.size_bytes_ = *size_bytes;
  return window;
}

StatusOr<std::string_view> FileWindow::At(uint64_t offset, size_t size_bytes) {
  if (offset >= size_bytes_) return std::string_view();
  size_bytes = static_cast<size_t>(std::min<uint64_t>(size_bytes, size_bytes_ - offset));
  const bool is_there =
      offset >= window_offset_ && offset + size_bytes <= window_offset_ + window_.size();
  if (!is_there) {
    const uint64_t wanted = std::max(size_bytes, kWindowBytes);
    window_.resize(static_cast<size_t>(std::min(wanted, size_bytes_ - offset)));
    const auto count = file_->ReadAt(offset, window_);
    if (!count.ok()) return count.status();
    window_.resize(*count);
    window_offset_ = offset;
  }
  return std::string_view(window_).substr(static_cast<size_t>(offset - window_offset_), size_bytes);
}

LogReader::LogReader(Disk* disk, const LogManifest& manifest, std::vector<Segment> segments)
    : disk_(disk), manifest_(manifest), segments_(std::move(segments)) {
  position_ = manifest.states_from;
}

StatusOr<uint64_t> LogReader::TotalBytes() const {
  if (segments_.empty()) return uint64_t{0};
  const auto last = FileWindow::Open(disk_, segments_.back().path);
  if (!last.ok()) return last.status();
  return segments_.back().position + last->size_bytes() - manifest_.states_from;
}

uint64_t LogReader::SegmentEnd() const {
  const uint64_t file_end = segment_position() + file_.size_bytes();
  if (segment_ + 1 == segments_.size()) return file_end;
  return std::min(file_end, segments_[segment_ + 1].position);
}

StatusOr<bool> LogReader::Enter(size_t segment) {
  const Segment& next = segments_[segment];
  auto file = FileWindow::Open(disk_, next.path);
  if (!file.ok()) return file.status();
  segment_ = segment;
  entered_ = true;
  file_ = std::move(file).value();
  const auto bytes = file_.At(0, FileHead::kBytes);
  if (!bytes.ok()) return bytes.status();
  const auto head = ParseFileHead(*bytes, FileHead::Kind::kSegment);
  if (!head.ok()) {
    if (head.status().code() == StatusCode::kCorruption) return false;
    return Status(head.status()).WithContext(next.path);
  }
  if (head->log_id != manifest_.log_id || head->position != next.position) {
    return Status::Corruption(next.path + " belongs to another log, or has another's name");
  }
  position_ = next.position + FileHead::kBytes;
  return true;
}

StatusOr<bool> LogReader::Next() {
  while (!entered_ || position_ == SegmentEnd()) {
    const size_t next = entered_ ? segment_ + 1 : 0;
    if (next == segments_.size()) {
      if (manifest_.synced > position_) damage_ = Damage();
      return false;
    }
    if (segments_[next].position != position_) return BreakOff();
    const auto is_whole = Enter(next);
    if (!is_whole.ok()) return is_whole.status();
    if (!*is_whole) return BreakOff();
  }
  const auto is_whole = ReadBatch();
  if (!is_whole.ok() || *is_whole) return is_whole;
  return BreakOff();
}

StatusOr<bool> LogReader::ReadBatch() {
  const uint64_t offset = position_ - segment_position();
  const uint64_t room = SegmentEnd() - position_;
  if (room < BatchHead::kBytes) return false;
  const auto bytes = file_.At(offset, BatchHead::kBytes);
  if (!bytes.ok()) return bytes.status();
  const auto head = ParseBatchHead(*bytes, manifest_.log_id, position_);
  if (!head.has_value() || head->payload_bytes > room - BatchHead::kBytes) return false;
  const auto payload = file_.At(offset + BatchHead::kBytes, head->payload_bytes);
  if (!payload.ok()) return payload.status();
  const bool is_whole = payload->size() == head->payload_bytes;
  if (!is_whole || Crc32c(0, *payload) != head->payload_crc) return false;
  payload_ = *payload;
  payload_position_ = position_ + BatchHead::kBytes;
  position_ = payload_position_ + payload_.size();
  return true;
}

StatusOr<bool> LogReader::BreakOff() {
  const auto was_synced = WasSyncedBeyond(segment_);
  if (!was_synced.ok()) return was_synced.status();
  if (*was_synced) damage_ = Damage();
  return false;
}

StatusOr<bool> LogReader::WasSyncedBeyond(size_t segment) {
  if (manifest_.synced > position_) return true;
  for (; segment < segments_.size(); ++segment) {
    const uint64_t begin = segments_[segment].position;
    auto file = FileWindow::Open(disk_, segments_[segment].path);
    if (!file.ok()) return file.status();
    uint64_t offset = position_ > begin ? position_ - begin : 0;
    if (file->size_bytes() > offset) cut_bytes_ += file->size_bytes() - offset;
    while (true) {
      const auto bytes = file->At(offset, kWindowBytes);
      if (!bytes.ok()) return bytes.status();
      if (bytes->size() < BatchHead::kBytes) break;
      if (SaysSyncedBeyond(position_, *bytes, manifest_.log_id, begin + offset)) return true;
      offset += bytes->size() - BatchHead::kBytes + 1;
    }
  }
  return false;
}

Status LogReader::Damage() const {
  const auto wide = [](uint64_t value) { return static_cast<unsigned long long>(value); };
  const bool has_place = entered_ && !segments_.empty();
  const std::string place =
      has_place ? Format("%s is damaged at offset %llu", segments_[segment_].path.c_str(),
                         wide(position_ - segment_position()))
                : Format("the segment of the log that begins at position %llu is missing",
                         wide(position_));
  return Status::Corruption(place +
                            ". What stood there had been synced, so this is no torn end of a crash "
                            "but damage to the disk or the file");
}

}  // namespace torc::cluster
