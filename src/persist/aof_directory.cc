#include "persist/aof_directory.h"

#include <algorithm>
#include <utility>

#include "persist/aof_note.h"

namespace torc {

AofDirectory::AofDirectory(Disk* disk, Names names) : disk_(disk), names_(std::move(names)) {}

Status AofDirectory::Open() {
  TORC_RETURN_IF_ERROR(disk_->MakeDirectory(names_.directory));
  auto lock = disk_->Lock(Path(kLockName));
  if (!lock.ok()) {
    if (lock.status().code() != StatusCode::kAlreadyExists) return lock.status();
    return Status::AlreadyExists("The append-only log in '" + names_.directory +
                                 "' is in use by another process: " + lock.status().message());
  }
  lock_ = std::move(lock).value();
  return Status::Ok();
}

void AofDirectory::FindLostFiles() {
  // What was begun and never named holds little more than a head.
  constexpr uint64_t kBegunBytesMax = 4 * kLogNoteBytesMax;
  const auto names = disk_->List(names_.directory);
  if (!names.ok()) return;
  for (const std::string& name : *names) {
    const auto sequence = SequenceOfFile(names_.stem, name);
    if (!sequence) continue;
    // One that does not open, for lack of its key perhaps, may hold anything.
    const auto file = disk_->Open(Path(name), Disk::Mode::kRead);
    if (file.ok() && (*file)->Size().ok() && *(*file)->Size() <= kBegunBytesMax) continue;
    lost_files_.push_back(name);
    last_base_ = std::max(last_base_, *sequence);
    last_increment_ = std::max(last_increment_, *sequence);
  }
}

Status AofDirectory::Load() {
  manifest_ = {};
  const auto text = ReadSmallFile(disk_, ManifestPath(), kManifestBytesMax);
  if (text.status().code() == StatusCode::kNotFound) FindLostFiles();
  if (!text.ok()) return text.status();
  auto manifest = ParseManifest(*text);
  if (!manifest.ok()) {
    return std::move(Status(StatusCode::kCorruption, manifest.status().message() +
                                                         ". Look at it with: torc-server "
                                                         "--check-log '" +
                                                         ManifestPath() + "'"))
        .WithContext(ManifestPath());
  }
  manifest_ = std::move(manifest).value();
  last_base_ = manifest_.LastBase();
  last_increment_ = manifest_.LastIncrement();
  for (const AofFileEntry& entry : manifest_.history) {
    last_base_ = std::max(last_base_, entry.sequence);
    last_increment_ = std::max(last_increment_, entry.sequence);
  }
  return Status::Ok();
}

StatusOr<bool> AofDirectory::TakeOverSingleFile(const std::string& folder) {
  const AofFileEntry entry{names_.stem, 1};
  // The manifest comes first: whenever power is lost, the file is found under one name or the other.
  const bool named =
      manifest_.base == entry && manifest_.increments.empty() &&
      disk_->Open(PathOf(entry), Disk::Mode::kRead).status().code() == StatusCode::kNotFound;
  if (has_log() && !named) return false;
  const std::string path = folder + "/" + names_.stem;
  const auto file = disk_->Open(path, Disk::Mode::kRead);
  if (!file.ok() && file.status().code() == StatusCode::kNotFound) return false;
  if (!file.ok()) return file.status();
  const auto size_bytes = (*file)->Size();
  if (!size_bytes.ok()) return size_bytes.status();
  if (*size_bytes == 0) return false;
  if (!named) {
    AofManifest next;
    next.base = entry;
    TORC_RETURN_IF_ERROR(Adopt(std::move(next)));
  }
  last_base_ = entry.sequence;
  TORC_RETURN_IF_ERROR(disk_->Rename(path, PathOf(entry)));
  TORC_RETURN_IF_ERROR(disk_->SyncDirectory(names_.directory));
  TORC_RETURN_IF_ERROR(disk_->SyncDirectory(folder));
  return true;
}

Status AofDirectory::Adopt(AofManifest manifest) {
  TORC_RETURN_IF_ERROR(ReplaceWholeFile(disk_, names_.directory, ManifestFileName(names_.stem),
                                        FormatManifest(manifest)));
  manifest_ = std::move(manifest);
  return Status::Ok();
}

StatusOr<std::unique_ptr<File>> AofDirectory::AddIncrement(Listing listing) {
  const uint64_t sequence = last_increment_ + 1;
  const AofFileEntry entry{IncrementFileName(names_.stem, sequence), sequence};
  auto file = disk_->Open(PathOf(entry), Disk::Mode::kReplace);
  if (!file.ok()) return file.status();
  TORC_RETURN_IF_ERROR(disk_->SyncDirectory(names_.directory));
  if (listing == Listing::kUnlisted) {
    unlisted_.push_back(entry);
  } else {
    AofManifest next = manifest_;
    next.increments.push_back(entry);
    TORC_RETURN_IF_ERROR(Adopt(std::move(next)));
  }
  last_increment_ = sequence;
  return file;
}

Status AofDirectory::DropIncrement() {
  if (!unlisted_.empty()) {
    const std::string path = PathOf(unlisted_.back());
    unlisted_.pop_back();
    return disk_->Remove(path);
  }
  AofManifest next = manifest_;
  const std::string path = PathOf(next.increments.back());
  next.increments.pop_back();
  TORC_RETURN_IF_ERROR(Adopt(std::move(next)));
  return disk_->Remove(path);
}

Status AofDirectory::AdoptBase(BaseForm form, uint64_t first_kept) {
  const uint64_t sequence = last_base_ + 1;
  AofFileEntry entry{BaseFileName(names_.stem, sequence, form), sequence};
  TORC_RETURN_IF_ERROR(disk_->Rename(NextBasePath(), PathOf(entry)));
  TORC_RETURN_IF_ERROR(disk_->SyncDirectory(names_.directory));
  last_base_ = sequence;
  AofManifest next = manifest_;
  next.increments.insert(next.increments.end(), unlisted_.begin(), unlisted_.end());
  next.ReplaceBase(std::move(entry), first_kept);
  TORC_RETURN_IF_ERROR(Adopt(std::move(next)));
  unlisted_.clear();
  return Status::Ok();
}

std::vector<std::string> AofDirectory::History() const {
  std::vector<std::string> paths;
  for (const AofFileEntry& entry : manifest_.history) paths.push_back(PathOf(entry));
  return paths;
}

Status AofDirectory::ForgetHistory() {
  if (manifest_.history.empty()) return Status::Ok();
  AofManifest next = manifest_;
  next.history.clear();
  return Adopt(std::move(next));
}

}  // namespace torc
