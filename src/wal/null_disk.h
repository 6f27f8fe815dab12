#pragma once

// NullDisk: the disk of a node that has none (cluster-durability none). It takes every write and keeps
// nothing: each folder is empty, and no file can be read.

#include <memory>
#include <string>

#include "persist/folderless_disk.h"

namespace torc::cluster {

class NullDisk final : public FolderlessDisk {
 public:
  StatusOr<std::unique_ptr<File>> Open(const std::string& path, Mode mode) override;
};

}  // namespace torc::cluster
