#include "crypt/encrypted_disk.h"

#include <algorithm>

#include "base/small_file.h"
#include "crypt/encrypted_file.h"

namespace torc {
namespace {

Status CopyContent(File* from, File* to) {
  std::string piece(size_t{1} << 20, '\0');
  for (uint64_t offset = 0;; offset += piece.size()) {
    const auto count = from->ReadAt(offset, piece);
    if (!count.ok()) return count.status();
    TORC_RETURN_IF_ERROR(WriteAll(to, {piece.data(), *count}));
    if (*count < piece.size()) return to->Sync();
  }
}

}  // namespace

std::unique_ptr<File> EncryptedDisk::Encryption::Around(std::unique_ptr<File> file,
                                                        const std::string& path) const {
  if (key == nullptr) return file;
  return std::make_unique<EncryptedFile>(std::move(file), *key, version, path);
}

StatusOr<EncryptedDisk::Encryption> EncryptedDisk::EncryptionOf(File* file,
                                                                const std::string& path) const {
  constexpr std::string_view kMagic = EncryptedFile::kMagic;
  std::string header(EncryptedFile::kHeaderBytes, '\0');
  const auto count = file->ReadAt(0, header);
  if (!count.ok()) return count.status();
  if (*count < header.size() || !header.starts_with(kMagic)) {
    // A loss of power leaves zeros, or the first bytes, of a file that was just begun.
    const bool is_torn = header.find_first_not_of('\0') == std::string::npos ||
                         header.starts_with(kMagic.substr(0, *count));
    return Encryption{.key = is_torn && encrypts() ? keys_.data() : nullptr,
                      .version = CipherVersion::kOwnKeys};
  }
  const auto version = static_cast<CipherVersion>(header[kMagic.size()]);
  if (version != CipherVersion::kSharedKey && version != CipherVersion::kOwnKeys) {
    return Status::InvalidArgument(
        path + " is encrypted in the format of a later release, or its first 8 bytes are damaged");
  }
  const auto key = std::ranges::find(keys_, header.substr(kMagic.size() + 1), &FileKey::id);
  if (key != keys_.end()) return Encryption{.key = &*key, .version = version};
  return Status::InvalidArgument(
      path +
      (encrypts()
           ? " is encrypted with another key, or its first 24 bytes are damaged. Add that key on a "
             "further line"
           : " is encrypted. Name its key by encryption-key-file or encryption-key-command") +
      ": without the key its data cannot be recovered");
}

StatusOr<std::unique_ptr<File>> EncryptedDisk::Open(const std::string& path, Mode mode) {
  auto file = disk_->Open(path, mode);
  if (!file.ok() || (mode == Mode::kReplace && !encrypts())) return file;
  const auto found = EncryptionOf(file->get(), path);
  if (!found.ok()) return found.status();
  if (found->key == nullptr && encrypts()) {
    return Status::InvalidArgument(
        path +
        " is not encrypted, but a key is set. Convert the snapshot and the log's folder first: "
        "torc-server --encrypt PATH --encryption-key-file FILE");
  }
  return found->Around(std::move(*file), path);
}

StatusOr<bool> EncryptedDisk::Convert(const std::string& directory, const std::string& name,
                                      Form form) {
  const std::string path = directory + "/" + name;
  const std::string temporary = directory + "/temp-converted";
  auto from = disk_->Open(path, Mode::kRead);
  if (!from.ok()) return from.status();
  const auto found = EncryptionOf(from->get(), path);
  if (!found.ok()) return found.status();
  const Encryption wanted{.key = form == Form::kEncrypted ? keys_.data() : nullptr,
                          .version = CipherVersion::kOwnKeys};
  if (*found == wanted) return false;
  auto to = disk_->Open(temporary, Mode::kReplace);
  if (!to.ok()) return to.status();
  const Status copied = CopyContent(found->Around(std::move(*from), path).get(),
                                    wanted.Around(std::move(*to), temporary).get());
  if (!copied.ok()) {
    (void)disk_->Remove(temporary).ok();
    return copied;
  }
  TORC_RETURN_IF_ERROR(disk_->Rename(temporary, path));
  TORC_RETURN_IF_ERROR(disk_->SyncDirectory(directory));
  return true;
}

}  // namespace torc
