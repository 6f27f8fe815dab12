#pragma once

// LogFolder: the files of the log, and the manifest that names those that count (FORMAT.md, section
// 3). Whenever power is lost there is a manifest whose files are all there: files are made and
// synced before they are named, and deleted after nothing names them.
//
//   manifest           what counts
//   log.<position>     segments, named by where in the log they begin: 16 hexadecimal digits. Each
//                      ends where the next one begins, whatever is written behind that place.
//   votes.<log id>     votes
//   base.<position>    the partitions' data where the segment of the same position begins

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "cluster/raft/replica_storage.h"
#include "torc/env.h"
#include "torc/status.h"

namespace torc::cluster {

// The partitions' data at the instant of a Rotate. `checksum` is whatever its maker can verify
// while it loads the file (an RDB file's own CRC64): it is kept and given back, not computed here.
struct BaseFile {
  std::string name;  // within the log's folder
  uint64_t size_bytes = 0;
  uint64_t checksum = 0;
  bool operator==(const BaseFile&) const = default;
};

struct LogManifest {
  uint64_t log_id = 0;
  std::string boot_id;                      // of the machine's run that wrote last
  Durability durability = Durability::kOs;  // of the process that wrote last
  bool is_clean = false;                    // it stopped in good order, all of the log synced
  bool is_whole = true;      // false: acknowledged writes were lost, and that is not made good yet
  uint64_t first = 0;        // where the log behind the base begins, at the head of a segment
  uint64_t states_from = 0;  // <= first: segments from here on are kept, for the received states
                             // whose last record came behind `first`
  uint64_t synced = 0;       // all of the log before it was synced
  std::optional<BaseFile> base{};
  // The log may have records of available keys, which earlier releases would take for damage.
  bool has_available = false;
  bool operator==(const LogManifest&) const = default;
};
std::string EncodeManifest(const LogManifest& manifest);
// kInvalidArgument if it is of another format version.
StatusOr<LogManifest> DecodeManifest(std::string_view bytes);

struct Segment {
  uint64_t position = 0;
  std::string path;
};

class LogFolder {
 public:
  // The disk must outlive it.
  LogFolder(Disk* disk, std::string directory) : disk_(disk), directory_(std::move(directory)) {}

  Disk* disk() const { return disk_; }
  const std::string& directory() const { return directory_; }
  std::string Path(const std::string& name) const { return directory_ + "/" + name; }
  static std::string SegmentName(uint64_t position);
  static std::string BaseName(uint64_t position);
  // Behind a base's name: the folder with its keys from the disk tier, if it has one.
  static constexpr std::string_view kArchiveSuffix = ".cold";
  static std::string VotesName(uint64_t log_id);

  // kNotFound: there is none.
  StatusOr<LogManifest> ReadManifest() const;
  // What the names and heads of the files say of a manifest that is lost. kCorruption if the beginning of
  // the log is not among them.
  StatusOr<LogManifest> GuessManifest() const;
  // Atomic and durable.
  Status WriteManifest(const LogManifest& manifest) const;
  // Ascending, from `position` on.
  StatusOr<std::vector<Segment>> Segments(uint64_t position) const;
  // Deletes the files of a log that the manifest does not need: segments before `states_from` and
  // from `end` on, and other bases and votes.
  Status Sweep(const LogManifest& manifest, uint64_t end) const;
  // Gives the segments from `position` on other names, for an operator who may want them; without a
  // position, all files of the log. What was set aside earlier is deleted.
  Status SetAside(std::optional<uint64_t> position) const;
  // The last eight bytes of a base, which are an RDB file's checksum; 0 if they cannot be read.
  uint64_t ChecksumOf(const std::string& path) const;

 private:
  Disk* disk_;
  std::string directory_;
};

}  // namespace torc::cluster
