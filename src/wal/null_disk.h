#pragma once

// NullDisk: the disk of a node that has none (cluster-durability none). It takes every write and keeps
// nothing: each folder is empty, and no file can be read.

#include <memory>
#include <string>
#include <vector>

#include "torc/env.h"

namespace torc::cluster {

class NullDisk final : public Disk {
 public:
  StatusOr<std::unique_ptr<File>> Open(const std::string& path, Mode mode) override;
  Status Rename(const std::string& /*from*/, const std::string& /*to*/) override {
    return Status::Ok();
  }
  Status Remove(const std::string& /*path*/) override { return Status::Ok(); }
  Status SyncDirectory(const std::string& /*path*/) override { return Status::Ok(); }
  Status MakeDirectory(const std::string& /*path*/) override { return Status::Ok(); }
  StatusOr<std::vector<std::string>> List(const std::string& /*path*/) override {
    return std::vector<std::string>();
  }
  StatusOr<std::unique_ptr<DirectoryLock>> Lock(const std::string& /*path*/) override {
    return std::make_unique<DirectoryLock>();
  }
};

}  // namespace torc::cluster
