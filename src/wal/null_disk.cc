#include "wal/null_disk.h"

namespace torc::cluster {
namespace {

class NullFile final : public File {
 public:
  StatusOr<size_t> Write(std::string_view bytes) override { return bytes.size(); }
  Status Sync() override { return Status::Ok(); }
  StatusOr<size_t> ReadAt(uint64_t /*offset*/, std::span<char> /*into*/) override {
    return size_t{0};
  }
  StatusOr<uint64_t> Size() override { return uint64_t{0}; }
  Status Truncate(uint64_t /*size_bytes*/) override { return Status::Ok(); }
};

}  // namespace

StatusOr<std::unique_ptr<File>> NullDisk::Open(const std::string& path, Mode mode) {
  if (mode == Mode::kRead) return Status::NotFound(path + ": this node has no disk");
  return std::unique_ptr<File>(std::make_unique<NullFile>());
}

}  // namespace torc::cluster
