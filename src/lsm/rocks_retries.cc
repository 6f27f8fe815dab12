#include "lsm/rocks_retries.h"

#include <fcntl.h>
#include <rocksdb/file_system.h>
#include <unistd.h>

#include <utility>

namespace torc {
namespace {

using rocksdb::IODebugContext;
using rocksdb::IOOptions;
using rocksdb::IOStatus;

IOStatus AsFullDisk(IOStatus status) {
  if (!status.IsIOError() || status.IsNoSpace()) return status;
  return IOStatus::NoSpace(status.getState() == nullptr ? "" : status.getState());
}

class RetriedWritableFile final : public rocksdb::FSWritableFileOwnerWrapper {
 public:
  using FSWritableFileOwnerWrapper::Append;
  using FSWritableFileOwnerWrapper::FSWritableFileOwnerWrapper;

  IOStatus Append(const rocksdb::Slice& data, const IOOptions& io, IODebugContext* debug) override {
    return AsFullDisk(target()->Append(data, io, debug));
  }
  IOStatus Flush(const IOOptions& io, IODebugContext* debug) override {
    return AsFullDisk(target()->Flush(io, debug));
  }
  IOStatus RangeSync(uint64_t offset, uint64_t size_bytes, const IOOptions& io,
                     IODebugContext* debug) override {
    return AsFullDisk(target()->RangeSync(offset, size_bytes, io, debug));
  }
  IOStatus Sync(const IOOptions& io, IODebugContext* debug) override {
    return AsFullDisk(target()->Sync(io, debug));
  }
  IOStatus Fsync(const IOOptions& io, IODebugContext* debug) override {
    return AsFullDisk(target()->Fsync(io, debug));
  }
  IOStatus Close(const IOOptions& io, IODebugContext* debug) override {
    return AsFullDisk(target()->Close(io, debug));
  }
};

class RetriedReadableFile final : public rocksdb::FSRandomAccessFileOwnerWrapper {
 public:
  using FSRandomAccessFileOwnerWrapper::FSRandomAccessFileOwnerWrapper;

  IOStatus Read(uint64_t offset, size_t size_bytes, const IOOptions& io, rocksdb::Slice* result,
                char* scratch, IODebugContext* debug) const override {
    return AsFullDisk(target()->Read(offset, size_bytes, io, result, scratch, debug));
  }
};

class RetriedFolder final : public rocksdb::FSDirectoryWrapper {
 public:
  using FSDirectoryWrapper::FSDirectoryWrapper;

  IOStatus Fsync(const IOOptions& io, IODebugContext* debug) override {
    return AsFullDisk(FSDirectoryWrapper::Fsync(io, debug));
  }
  IOStatus FsyncWithDirOptions(const IOOptions& io, IODebugContext* debug,
                               const rocksdb::DirFsyncOptions& reason) override {
    return AsFullDisk(FSDirectoryWrapper::FsyncWithDirOptions(io, debug, reason));
  }
};

// Puts a `Retried` around the file that a call with this status has opened.
template <typename Retried, typename File>
IOStatus WrapOpened(IOStatus opened, std::unique_ptr<File>* file) {
  if (opened.ok()) *file = std::make_unique<Retried>(std::move(*file));
  return AsFullDisk(std::move(opened));
}

class RetriedFileSystem final : public rocksdb::FileSystemWrapper {
 public:
  RetriedFileSystem(const std::shared_ptr<rocksdb::FileSystem>& base, std::string folder,
                    uint64_t room_bytes)
      : FileSystemWrapper(base), folder_(std::move(folder)), room_bytes_(room_bytes) {}

  const char* Name() const override { return "TorcRetries"; }

  IOStatus NewWritableFile(const std::string& path, const rocksdb::FileOptions& options,
                           std::unique_ptr<rocksdb::FSWritableFile>* file,
                           IODebugContext* debug) override {
    return WrapOpened<RetriedWritableFile>(target()->NewWritableFile(path, options, file, debug),
                                           file);
  }
  IOStatus NewRandomAccessFile(const std::string& path, const rocksdb::FileOptions& options,
                               std::unique_ptr<rocksdb::FSRandomAccessFile>* file,
                               IODebugContext* debug) override {
    return WrapOpened<RetriedReadableFile>(
        target()->NewRandomAccessFile(path, options, file, debug), file);
  }
  IOStatus NewDirectory(const std::string& path, const IOOptions& io,
                        std::unique_ptr<rocksdb::FSDirectory>* folder,
                        IODebugContext* debug) override {
    return WrapOpened<RetriedFolder>(target()->NewDirectory(path, io, folder, debug), folder);
  }
  IOStatus RenameFile(const std::string& from, const std::string& to, const IOOptions& io,
                      IODebugContext* debug) override {
    return AsFullDisk(target()->RenameFile(from, to, io, debug));
  }
  IOStatus GetFileSize(const std::string& path, const IOOptions& io, uint64_t* size_bytes,
                       IODebugContext* debug) override {
    return AsFullDisk(target()->GetFileSize(path, io, size_bytes, debug));
  }
  // The file system's own figure knows no quota and no permission.
  IOStatus GetFreeSpace(const std::string& path, const IOOptions& io, uint64_t* free_bytes,
                        IODebugContext* debug) override {
    if (path != folder_ || HasRoom()) return target()->GetFreeSpace(path, io, free_bytes, debug);
    *free_bytes = 0;
    return IOStatus::OK();
  }

 private:
  bool HasRoom() const {
    const std::string path = folder_ + "/room";
    const int descriptor = ::open(path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    if (descriptor < 0) return false;
    ::unlink(path.c_str());
    const bool has_room = ::posix_fallocate(descriptor, 0, static_cast<off_t>(room_bytes_)) == 0;
    ::close(descriptor);
    return has_room;
  }

  std::string folder_;
  uint64_t room_bytes_;
};

}  // namespace

std::unique_ptr<rocksdb::Env> RetryingRocksEnv(const rocksdb::Env& base, std::string folder,
                                               uint64_t room_bytes) {
  return rocksdb::NewCompositeEnv(
      std::make_shared<RetriedFileSystem>(base.GetFileSystem(), std::move(folder), room_bytes));
}

std::string TextOfRocks(const rocksdb::Status& status) {
  if (!status.IsNoSpace() || status.getState() == nullptr) return status.ToString();
  return std::string("IO error: ") + status.getState();
}

}  // namespace torc
