#pragma once

// LogReader: the batches of a log, over all its segments, up to its end. The end is the first place
// where no whole batch follows. If anything in front of a synced place is missing there, that is
// damage, which is named by file and offset; else a crash tore off what nobody was promised.

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "torc/env.h"
#include "torc/status.h"
#include "wal/batch.h"
#include "wal/log_folder.h"

namespace torc::cluster {

// A file read from front to back by pieces of any size, a block at a time.
class FileWindow {
 public:
  FileWindow() = default;
  static StatusOr<FileWindow> Open(Disk* disk, const std::string& path);

  uint64_t size_bytes() const { return size_bytes_; }
  // The bytes there, fewer than asked for only at the file's end; valid until the next call.
  StatusOr<std::string_view> At(uint64_t offset, size_t size_bytes);

 private:
  std::unique_ptr<File> file_;
  uint64_t size_bytes_ = 0;
  std::string window_;
  uint64_t window_offset_ = 0;
};

class LogReader {
 public:
  // `segments` are all from manifest.states_from on, where reading begins.
  LogReader(Disk* disk, const LogManifest& manifest, std::vector<Segment> segments);

  // The next batch; false at the end.
  StatusOr<bool> Next();
  // Valid until the next call.
  std::string_view payload() const { return payload_; }
  uint64_t payload_position() const { return payload_position_; }
  // Where the present batch's segment begins.
  uint64_t segment_position() const { return segments_[segment_].position; }

  uint64_t read_bytes() const { return position_ - manifest_.states_from; }
  // A torn end included.
  StatusOr<uint64_t> TotalBytes() const;

  // Once Next has said that this is the end:
  uint64_t end() const { return position_; }
  // kCorruption if more had been synced.
  const Status& damage() const { return damage_; }
  // Bytes behind it that were torn off.
  uint64_t cut_bytes() const { return cut_bytes_; }

  const std::vector<Segment>& segments() const { return segments_; }

 private:
  // Where the present segment ends: where the next one begins, or with its file.
  uint64_t SegmentEnd() const;
  // Opens the segment and checks its head; false if it has no whole one.
  StatusOr<bool> Enter(size_t segment);
  // False if no whole batch begins at position_.
  StatusOr<bool> ReadBatch();
  // The log ends at position_ although there is more of it. False, unless it cannot be read.
  StatusOr<bool> BreakOff();
  // Whether anything from `segment` on says that the log was synced beyond position_.
  StatusOr<bool> WasSyncedBeyond(size_t segment);
  Status Damage() const;

  Disk* disk_;
  LogManifest manifest_;
  std::vector<Segment> segments_;
  size_t segment_ = 0;
  bool entered_ = false;
  FileWindow file_;
  uint64_t position_ = 0;  // of the next batch, or of the segment's head
  std::string_view payload_;
  uint64_t payload_position_ = 0;
  uint64_t cut_bytes_ = 0;
  Status damage_;
};

}  // namespace torc::cluster
