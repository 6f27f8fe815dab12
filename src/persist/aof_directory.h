#pragma once

// AofDirectory: the files of a log on a disk, and the manifest that names them. Every step leaves,
// whenever power is lost, a manifest whose files are all there: files are made and synced before
// they are named, and deleted after they no longer are.

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "base/small_file.h"
#include "persist/aof_manifest.h"
#include "torc/env.h"
#include "torc/status.h"

namespace torc {

class AofDirectory {
 public:
  static constexpr const char* kLockName = "torc.lock";

  struct Names {
    std::string directory;  // path: "<dir>/appendonlydir"
    std::string stem;       // "appendonly.aof"
  };
  // The disk must outlive it.
  AofDirectory(Disk* disk, Names names);

  // Makes the directory and keeps other processes out of it, as long as this object lives.
  Status Open();
  // Reads the manifest. kNotFound: there is none (and then manifest() is empty).
  Status Load();
  // Files of a log that no manifest names, because it is gone. They are left as they are.
  const std::vector<std::string>& lost_files() const { return lost_files_; }
  const AofManifest& manifest() const { return manifest_; }
  // Whether the manifest names any file.
  bool has_log() const { return manifest_.base || !manifest_.increments.empty(); }
  // If there is no log here: the one of a Redis before version 7, a single file of the stem's name
  // in `folder`, is moved in as the base, as Redis 7 does it. Whether there was one.
  StatusOr<bool> TakeOverSingleFile(const std::string& folder);
  std::string PathOf(const AofFileEntry& entry) const { return Path(entry.name); }
  std::string ManifestPath() const { return Path(ManifestFileName(names_.stem)); }

  // A new last increment, empty and durable. Unlisted, it is not in the manifest before the next
  // AdoptBase: what is there now does not lead up to it.
  enum class Listing : uint8_t { kListed, kUnlisted };
  StatusOr<std::unique_ptr<File>> AddIncrement(Listing listing = Listing::kListed);
  // Takes it back.
  Status DropIncrement();
  // The number of the last one made.
  uint64_t last_increment() const { return last_increment_; }
  // Where the next base is written before it is one.
  static constexpr const char* kNextBaseName = "temp-rewriteaof.aof";
  std::string NextBasePath() const { return Path(kNextBaseName); }
  // The file there, which is complete and synced, becomes the base in place of everything before
  // increment `first_kept`.
  Status AdoptBase(BaseForm form, uint64_t first_kept);
  // Replaced files that the manifest still names, as paths.
  std::vector<std::string> History() const;
  // They are deleted: the manifest forgets them.
  Status ForgetHistory();

 private:
  std::string Path(const std::string& name) const { return names_.directory + "/" + name; }
  void FindLostFiles();
  // The manifest becomes this one, on disk first.
  Status Adopt(AofManifest manifest);

  Disk* disk_;
  Names names_;
  AofManifest manifest_;
  std::vector<AofFileEntry> unlisted_;
  std::vector<std::string> lost_files_;
  uint64_t last_base_ = 0;  // highest numbers ever used
  uint64_t last_increment_ = 0;
  std::unique_ptr<DirectoryLock> lock_;
};

}  // namespace torc
