#pragma once

// EncryptedFile: a File whose bytes reach the disk as sealed records (FORMAT.md).
//
// A write is sealed and handed to the kernel at once, so it survives what a plain one survives.
// Nothing is written in place. Records that fail their tag look as a plain file does after a loss of
// power: zeros in the middle, missing at the end. Logs know by themselves whether that part had been
// synced, and so whether it is a torn end or damage.
//
// There is no index: reading on is O(1), reading elsewhere a binary search over the file.

#include <memory>
#include <optional>
#include <string>

#include "crypt/record_cipher.h"
#include "torc/env.h"

namespace torc {

class EncryptedFile final : public File {
 public:
  static constexpr std::string_view kMagic = "TORCENC";  // the version follows, then the key's id
  static constexpr size_t kHeaderBytes = kMagic.size() + 1 + FileKey::kIdBytes;

  // `file` is empty, or was written with `key` in `version`, which it keeps while it has content: the
  // release that began it would take other records for a torn end. `path` is for messages.
  EncryptedFile(std::unique_ptr<File> file, const FileKey& key, CipherVersion version,
                std::string path);

  StatusOr<size_t> Write(std::string_view bytes) override;
  Status Sync() override { return file_->Sync(); }
  void DropCached() override { file_->DropCached(); }
  StatusOr<size_t> ReadAt(uint64_t offset, std::span<char> into) override;
  StatusOr<uint64_t> Size() override;
  // Only makes it shorter.
  Status Truncate(uint64_t size_bytes) override;

 private:
  using Record = RecordCipher::Record;

  // The first sound record that begins at a position in [from, before).
  StatusOr<std::optional<Record>> Find(uint64_t from, uint64_t before);
  // Makes current_ the last record that begins at or before `offset`, and next_ the one behind it.
  Status Seek(uint64_t offset);
  Status Bisect(uint64_t offset);
  void Rewind();
  // Removes what the disk has behind current_: from there on the file is written.
  Status EndBehindCurrent();
  // All of it or nothing.
  Status AppendRecord(std::string_view text);

  std::unique_ptr<File> file_;
  RecordCipher cipher_;
  std::string header_;  // for a file that is begun here
  std::string path_;

  Record current_{.end_position = kHeaderBytes};  // an empty one stands for the header
  std::optional<Record> next_;
  std::string window_;  // the disk's bytes, as last read
  uint64_t window_position_ = 0;
  bool has_told_damage_ = false;

  std::optional<RecordCipher::Place> end_;  // from the first write on
  std::string sealed_;
};

}  // namespace torc
