#include "crypt/encrypted_file.h"

#include <algorithm>
#include <utility>

#include "base/log.h"
#include "base/small_file.h"

namespace torc {
namespace {

constexpr size_t kWindowBytes = 4 * RecordCipher::kRecordBytesMax;

}  // namespace

EncryptedFile::EncryptedFile(std::unique_ptr<File> file, const FileKey& key, CipherVersion version,
                             std::string path)
    : file_(std::move(file)),
      cipher_(key, version),
      header_(std::string(kMagic) + static_cast<char>(CipherVersion::kOwnKeys) + key.id),
      path_(std::move(path)) {}

// --- Reading

StatusOr<std::optional<RecordCipher::Record>> EncryptedFile::Find(uint64_t from, uint64_t before) {
  // The file may have grown since the window was read: only one read just now shows its end.
  bool sees_end = false;
  for (uint64_t position = from; position < before;) {
    const bool is_inside =
        position >= window_position_ && position - window_position_ < window_.size();
    const std::string_view rest =
        is_inside ? std::string_view(window_).substr(position - window_position_) : "";
    if (auto record = cipher_.Open(position, rest)) return record;
    if (sees_end && rest.empty()) break;
    if (sees_end || rest.size() >= RecordCipher::kRecordBytesMax) {
      ++position;
      continue;
    }
    window_.resize(kWindowBytes);
    const auto count = file_->ReadAt(position, window_);
    window_.resize(count.ok() ? *count : 0);
    if (!count.ok()) return count.status();
    window_position_ = position;
    sees_end = *count < kWindowBytes;
  }
  return std::optional<Record>();
}

void EncryptedFile::Rewind() {
  current_ = {.end_position = kHeaderBytes};
  next_.reset();
}

Status EncryptedFile::Bisect(uint64_t offset) {
  const auto size_bytes = file_->Size();
  if (!size_bytes.ok()) return size_bytes.status();
  for (uint64_t before = *size_bytes; current_.end_position + kWindowBytes < before;) {
    const uint64_t middle = current_.end_position + (before - current_.end_position) / 2;
    auto found = Find(middle, before);
    if (!found.ok()) return found.status();
    if (found->has_value() && (*found)->offset <= offset) {
      current_ = std::move(**found);
      next_.reset();
    } else {
      before = middle;
    }
  }
  return Status::Ok();
}

Status EncryptedFile::Seek(uint64_t offset) {
  if (offset < current_.offset) Rewind();
  if (next_.has_value() && offset < next_->offset) return Status::Ok();
  if (offset - current_.offset > kWindowBytes) TORC_RETURN_IF_ERROR(Bisect(offset));
  while (true) {
    if (!next_.has_value()) {
      auto found = Find(current_.end_position, UINT64_MAX);
      if (!found.ok()) return found.status();
      next_ = std::move(*found);
    }
    if (!next_.has_value() || offset < next_->offset) return Status::Ok();
    current_ = *std::exchange(next_, std::nullopt);
  }
}

StatusOr<size_t> EncryptedFile::ReadAt(uint64_t offset, std::span<char> into) {
  size_t done = 0;
  while (done < into.size()) {
    const uint64_t at = offset + done;
    TORC_RETURN_IF_ERROR(Seek(at));
    const uint64_t end = next_.has_value() ? next_->offset : current_.end_offset();
    if (at >= end) break;
    const size_t wanted = std::min<uint64_t>(end - at, into.size() - done);
    if (at < current_.end_offset()) {
      done += current_.text.copy(&into[done], wanted, at - current_.offset);
      continue;
    }
    if (!std::exchange(has_told_damage_, true)) {
      Log(LogLevel::kWarning,
          "%s cannot be decrypted from offset %zu to %zu: it is torn or damaged", path_.c_str(),
          current_.end_offset(), end);
    }
    std::fill_n(&into[done], wanted, '\0');
    done += wanted;
  }
  return done;
}

StatusOr<uint64_t> EncryptedFile::Size() {
  if (end_.has_value()) return end_->offset;
  TORC_RETURN_IF_ERROR(Seek(UINT64_MAX));
  return current_.end_offset();
}

// --- Writing

Status EncryptedFile::EndBehindCurrent() {
  // A header without a record may be torn itself.
  const RecordCipher::Place end{current_.end_position == kHeaderBytes ? 0 : current_.end_position,
                                current_.end_offset()};
  end_.reset();
  Rewind();
  window_ = std::string();
  const auto size_bytes = file_->Size();
  if (!size_bytes.ok()) return size_bytes.status();
  if (*size_bytes > end.position) {
    Log(LogLevel::kNotice, "%s: %zu encrypted bytes at its end are cut off", path_.c_str(),
        *size_bytes - end.position);
    TORC_RETURN_IF_ERROR(file_->Truncate(end.position));
    // Or a loss of power could bring old records back among the new ones.
    TORC_RETURN_IF_ERROR(file_->Sync());
  }
  end_ = end;
  return Status::Ok();
}

Status EncryptedFile::AppendRecord(std::string_view text) {
  sealed_.clear();
  if (end_->position == 0) {
    sealed_ = header_;
    cipher_.set_version(CipherVersion::kOwnKeys);
  }
  cipher_.Seal({end_->position + sealed_.size(), end_->offset}, text, &sealed_);
  Status written = WriteAll(file_.get(), sealed_);
  if (written.ok()) {
    end_ = {end_->position + sealed_.size(), end_->offset + text.size()};
  } else if (!file_->Truncate(end_->position).ok()) {
    end_.reset();  // the next write looks for it
  }
  return written;
}

StatusOr<size_t> EncryptedFile::Write(std::string_view bytes) {
  if (!end_.has_value()) {
    TORC_RETURN_IF_ERROR(Seek(UINT64_MAX));
    TORC_RETURN_IF_ERROR(EndBehindCurrent());
  }
  size_t done = 0;
  while (done < bytes.size()) {
    const std::string_view text = bytes.substr(done, RecordCipher::kTextBytesMax);
    const Status written = AppendRecord(text);
    if (!written.ok()) return done > 0 ? StatusOr<size_t>(done) : written;
    done += text.size();
  }
  return done;
}

Status EncryptedFile::Truncate(uint64_t size_bytes) {
  Rewind();
  if (size_bytes > 0) TORC_RETURN_IF_ERROR(Seek(size_bytes - 1));
  TORC_RETURN_IF_ERROR(EndBehindCurrent());
  if (end_->offset == size_bytes) return Status::Ok();
  // The last record stays whole, since its beginning may be synced data. An empty one ends it early.
  end_->offset = size_bytes;
  return AppendRecord({});
}

}  // namespace torc
