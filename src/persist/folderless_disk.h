#pragma once

// FolderlessDisk: the base of a Disk whose files have no lasting names. Every folder exists and is empty.

#include <memory>
#include <string>
#include <vector>

#include "torc/env.h"

namespace torc {

class FolderlessDisk : public Disk {
 public:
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

}  // namespace torc
