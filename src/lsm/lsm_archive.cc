#include "lsm/lsm_archive.h"

#include <fcntl.h>
#include <rocksdb/db.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <fstream>
#include <utility>

#include "lsm/rocks_encryption.h"
#include "lsm/rocks_options.h"
#include "lsm/tier_folder.h"

namespace torc {
namespace {

namespace fs = std::filesystem;

constexpr const char* kArchiveIdFile = "id";

Status SyncArchived(const fs::path& path) {
  const int descriptor = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  const int error = descriptor < 0 || ::fsync(descriptor) != 0 ? errno : 0;
  if (descriptor >= 0) ::close(descriptor);
  return StatusOfFiles({error, std::generic_category()}, path);
}

// A copy keeps the time of its original, by which the next archive knows it.
Status ArchiveFile(const fs::path& from, const fs::path& to, const std::vector<fs::path>& earlier) {
  std::error_code error;
  const auto links = [&](const fs::path& same) {
    fs::create_hard_link(same, to, error);
    return !error;
  };
  if (links(from)) return Status::Ok();
  const fs::file_time_type time = fs::last_write_time(from, error);
  for (const fs::path& folder : earlier) {
    const fs::path other = folder / from.filename();
    if (IsConstantLsmFile(from) && fs::last_write_time(other, error) == time &&
        fs::file_size(other, error) == fs::file_size(from, error) && links(other))
      return Status::Ok();
  }
  fs::copy_file(from, to, error);
  TORC_RETURN_IF_ERROR(error ? StatusOfFiles(error, to) : SyncArchived(to));
  fs::last_write_time(to, time, error);
  return StatusOfFiles(error, to);
}

Status StatusOfArchive(const rocksdb::Status& status) {
  if (status.ok()) return Status::Ok();
  if (LacksResources(status)) return Status::ResourceExhausted(status.ToString());
  const bool may_pass = status.IsIOError() && !status.IsPathNotFound();
  return may_pass ? Status::IoError(status.ToString()) : Status::Corruption(status.ToString());
}

class ArchiveReader final : public ColdReader {
 public:
  Status Open(const std::string& path, std::vector<FileKey> keys) {
    if (!keys.empty()) env_ = EncryptedRocksEnv(std::move(keys));
    rocksdb::Options options = RocksOptionsFor({}, env_.get(), std::make_shared<RocksEvents>());
    options.create_if_missing = false;
    rocksdb::DB* opened = nullptr;
    const rocksdb::Status status = rocksdb::DB::OpenForReadOnly(options, path, &opened);
    db_.reset(opened);
    return StatusOfArchive(status);
  }
  Status Get(std::string_view key, std::string* value) override {
    const rocksdb::Status read = db_->Get({}, key, value);
    return read.IsNotFound() ? Status::NotFound({}) : StatusOfArchive(read);
  }
  Status Scan(std::string_view from, std::string_view to, const Visit& visit) override {
    return StatusOfArchive(ScanRocks(db_.get(), nullptr, {from, to}, visit));
  }

 private:
  std::unique_ptr<rocksdb::Env> env_;
  std::unique_ptr<rocksdb::DB> db_;
};

rocksdb::Status CopyBetween(rocksdb::Env* from_env, const std::string& from, rocksdb::Env* to_env,
                            const std::string& to) {
  std::unique_ptr<rocksdb::SequentialFile> in;
  std::unique_ptr<rocksdb::WritableFile> out;
  rocksdb::Status status = from_env->NewSequentialFile(from, &in, {});
  if (status.ok()) status = to_env->NewWritableFile(to, &out, {});
  std::string room(size_t{1} << 20, '\0');
  for (rocksdb::Slice piece = room; status.ok() && !piece.empty();) {
    status = in->Read(room.size(), &piece, room.data());
    if (status.ok()) status = out->Append(piece);
  }
  if (status.ok()) status = out->Sync();
  return status.ok() ? out->Close() : status;
}

}  // namespace

Status MakeLsmArchive(const std::string& kept, const std::string& path, uint64_t id) {
  const fs::path folder(path);
  std::error_code error;
  fs::remove_all(folder, error);
  std::vector<fs::path> earlier = PathsIn(folder.parent_path(), &error);
  std::erase_if(earlier,
                [&](const fs::path& other) { return other.extension() != folder.extension(); });
  fs::create_directory(folder, error);
  if (!error) fs::permissions(folder, fs::perms::owner_all, error);
  TORC_RETURN_IF_ERROR(StatusOfFiles(error, path));
  for (const fs::path& from : PathsIn(kept, &error)) {
    if (from.filename().string().starts_with("temp-")) continue;
    TORC_RETURN_IF_ERROR(ArchiveFile(from, folder / from.filename(), earlier));
  }
  TORC_RETURN_IF_ERROR(StatusOfFiles(error, kept));
  if (!(std::ofstream(folder / kArchiveIdFile) << id << std::flush))
    return Status::IoError(path + " cannot be written");
  TORC_RETURN_IF_ERROR(SyncArchived(folder / kArchiveIdFile));
  return SyncArchived(folder);
}

StatusOr<std::unique_ptr<ColdReader>> OpenLsmArchive(const std::string& path, uint64_t id,
                                                     std::vector<FileKey> keys) {
  uint64_t found = 0;
  if (!(std::ifstream(fs::path(path) / kArchiveIdFile) >> found) || found != id)
    return Status::Corruption("it is missing, or belongs to another checkpoint");
  return OpenLsmFiles(path, std::move(keys));
}

StatusOr<std::unique_ptr<ColdReader>> OpenLsmFiles(const std::string& path,
                                                   std::vector<FileKey> keys) {
  auto reader = std::make_unique<ArchiveReader>();
  TORC_RETURN_IF_ERROR(reader->Open(path, std::move(keys)));
  return std::unique_ptr<ColdReader>(std::move(reader));
}

Status ConvertLsmArchive(const std::string& path, std::vector<FileKey> keys,
                         EncryptedDisk::Form form) {
  const std::unique_ptr<rocksdb::Env> encrypted = EncryptedRocksEnv(std::move(keys));
  const auto env_of = [&](bool is_encrypted) {
    return is_encrypted ? encrypted.get() : rocksdb::Env::Default();
  };
  const fs::path temporary = fs::path(path) / "temp-converted";
  std::error_code error;
  for (const fs::path& file : PathsIn(path, &error)) {
    if (file == temporary || file.filename() == kArchiveIdFile) continue;
    std::string magic(kCounterMagic.size(), '\0');
    std::ifstream(file).read(magic.data(), std::ssize(magic));
    TORC_RETURN_IF_ERROR(
        StatusOfArchive(CopyBetween(env_of(magic == kCounterMagic), file,
                                    env_of(form == EncryptedDisk::Form::kEncrypted), temporary)));
    fs::rename(temporary, file, error);
    if (error) break;
  }
  return error ? StatusOfFiles(error, path) : SyncArchived(path);
}

}  // namespace torc
