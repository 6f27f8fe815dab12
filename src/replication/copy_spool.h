#pragma once

// CopySpool: a full copy in memory, for servers that cannot or may not write it to a file. It is a
// Disk with a single file under every name, whose beginning is freed once it has been read.
// Thread-safe. Make it with std::make_shared: open files keep it alive.

#include <cstdint>
#include <deque>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "persist/folderless_disk.h"

namespace torc {

class CopySpool final : public FolderlessDisk, public std::enable_shared_from_this<CopySpool> {
 public:
  // A single reader frees what it has read. For several, the owner calls FreeBefore.
  enum class Readers : uint8_t { kOne, kSeveral };

  explicit CopySpool(Readers readers) : readers_(readers) {}

  // Reads before `offset` may fail from now on.
  void FreeBefore(uint64_t offset);
  bool has_beginning() const;

  StatusOr<std::unique_ptr<File>> Open(const std::string& path, Mode mode) override;
  Status Remove(const std::string& path) override;

 private:
  class Handle;

  const Readers readers_;
  mutable std::mutex mutex_;
  std::deque<std::vector<char>> blocks_;  // all but the last are full
  uint64_t begin_ = 0;                    // the offset of the first block
  uint64_t end_ = 0;
};

}  // namespace torc
