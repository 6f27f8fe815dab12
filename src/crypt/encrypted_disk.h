#pragma once

// EncryptedDisk: a Disk whose files are all encrypted, or, without keys, all plain. A file of the
// other kind does not open, and the error says what to do: nothing is appended in the clear to an
// old log, and no encrypted log is taken for a torn one.

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "crypt/file_key.h"
#include "crypt/record_cipher.h"
#include "torc/env.h"

namespace torc {

class EncryptedDisk final : public Disk {
 public:
  enum class Form : uint8_t { kPlain, kEncrypted };

  // `disk` must outlive it.
  explicit EncryptedDisk(Disk* disk) : disk_(disk) {}

  // New files get the first key; the others open older files. Before other threads use the disk.
  void SetKeys(std::vector<FileKey> keys) { keys_ = std::move(keys); }
  const std::vector<FileKey>& keys() const { return keys_; }
  bool encrypts() const { return !keys_.empty(); }

  // Replaces a file that nobody uses, atomically, by its plain form or that under the first key
  // in the latest version. False if it has that form already. There must be keys.
  StatusOr<bool> Convert(const std::string& directory, const std::string& name, Form form);

  StatusOr<std::unique_ptr<File>> Open(const std::string& path, Mode mode) override;
  Status Rename(const std::string& from, const std::string& to) override {
    return disk_->Rename(from, to);
  }
  Status Remove(const std::string& path) override { return disk_->Remove(path); }
  Status SyncDirectory(const std::string& path) override { return disk_->SyncDirectory(path); }
  Status MakeDirectory(const std::string& path) override { return disk_->MakeDirectory(path); }
  StatusOr<std::vector<std::string>> List(const std::string& path) override {
    return disk_->List(path);
  }
  StatusOr<std::unique_ptr<DirectoryLock>> Lock(const std::string& path) override {
    return disk_->Lock(path);
  }

 private:
  struct Encryption {
    const FileKey* key = nullptr;  // null: the file is plain
    CipherVersion version = CipherVersion::kOwnKeys;

    bool operator==(const Encryption&) const = default;
    std::unique_ptr<File> Around(std::unique_ptr<File> file, const std::string& path) const;
  };
  StatusOr<Encryption> EncryptionOf(File* file, const std::string& path) const;

  Disk* disk_;
  std::vector<FileKey> keys_;
};

}  // namespace torc
