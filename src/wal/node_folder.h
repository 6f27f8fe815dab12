#pragma once

// NodeFolder: the folder that makes a process this node and no other. It holds who the node is and
// what it promised when its cluster was founded, in a file that is replaced as a whole and synced;
// the log lies beside it. The folder is one process's, and one node's: a copy of it would be a
// second node with the same identity, whose votes count twice, so a copy is refused.
//
//   lock    held while the process lives
//   node    NodeState (FORMAT.md, section 5)
//   place   its own inode number and the folder's, by which a copy is told; without it the folder is taken as it is

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "cluster/ids.h"
#include "torc/env.h"
#include "torc/status.h"

namespace torc::cluster {

struct NodeState {
  NodeId node{};  // 0: there was none in this folder
  Incarnation incarnation{};
  uint64_t cluster_id = 0;  // 0: none yet
  std::string bootstrap{};  // EncodeBootstrapState
  std::string key_tags{};   // cluster-key-tag
  bool operator==(const NodeState&) const = default;
};

class NodeFolder {
 public:
  // What tells a file from a copy of it, 0 if that is not known (FileNumber of host/system_disk.h).
  using FileNumber = std::function<uint64_t(const std::string& path)>;

  static constexpr const char* kLockName = "lock";
  // Whether this class keeps the file. These hold no keys, and are never encrypted or converted: a
  // file that was written anew counts as a copy.
  static bool IsOwnFile(std::string_view name);

  // Makes the folder if there is none. The disk must outlive the object. An error's message is for
  // the operator.
  static StatusOr<std::unique_ptr<NodeFolder>> Open(Disk* disk, std::string directory,
                                                    const FileNumber& file_number);

  const std::string& directory() const { return directory_; }
  // Empty if the file is missing or damaged.
  const NodeState& state() const { return state_; }
  // Why the file `node` could not be read; empty if it could, or is not there.
  const std::string& damage() const { return damage_; }
  // The folder is the same as before, but files in it were put back from a copy.
  bool was_restored() const { return was_restored_; }
  // Once that is on record elsewhere.
  Status ForgetRestored();
  // Blocks until it is on the disk, in place of the former one.
  Status Save(NodeState state);

 private:
  NodeFolder(Disk* disk, std::string directory, FileNumber file_number)
      : disk_(disk), directory_(std::move(directory)), file_number_(std::move(file_number)) {}
  std::string Path(const char* name) const { return directory_ + "/" + name; }
  Status Read();
  Status CheckPlace();
  Status WritePlace() const;

  Disk* disk_;
  std::string directory_;
  FileNumber file_number_;
  std::unique_ptr<DirectoryLock> lock_;
  NodeState state_;
  std::string damage_;
  bool was_restored_ = false;
};

}  // namespace torc::cluster
