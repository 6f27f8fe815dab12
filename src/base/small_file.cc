#include "base/small_file.h"

#include <cstdint>

namespace torc {

Status WriteAll(File* file, std::string_view bytes) {
  while (!bytes.empty()) {
    const auto count = file->Write(bytes);
    if (!count.ok()) return count.status();
    if (*count == 0) return Status::ResourceExhausted("the disk is full");
    bytes.remove_prefix(*count);
  }
  return Status::Ok();
}

StatusOr<std::string> ReadSmallFile(Disk* disk, const std::string& path, size_t size_bytes_max) {
  auto file = disk->Open(path, Disk::Mode::kRead);
  if (!file.ok()) return file.status();
  const auto size_bytes = (*file)->Size();
  if (!size_bytes.ok()) return size_bytes.status();
  if (*size_bytes > size_bytes_max) return Status::Corruption(path + " is far too large");
  std::string text(static_cast<size_t>(*size_bytes), '\0');
  const auto count = (*file)->ReadAt(0, text);
  if (!count.ok()) return count.status();
  text.resize(*count);
  return text;
}

Status ReplaceWholeFile(Disk* disk, const std::string& directory, const std::string& name,
                        std::string_view content) {
  const std::string temporary = directory + "/temp-" + name;
  {
    auto file = disk->Open(temporary, Disk::Mode::kReplace);
    if (!file.ok()) return file.status();
    TORC_RETURN_IF_ERROR(WriteAll(file->get(), content));
    TORC_RETURN_IF_ERROR((*file)->Sync());
  }
  TORC_RETURN_IF_ERROR(disk->Rename(temporary, directory + "/" + name));
  return disk->SyncDirectory(directory);
}

}  // namespace torc
