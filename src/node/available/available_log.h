#pragma once

// AvailableLog: the file of the available keys. Segments are read in their order; each life of the
// process begins one, and so does a snapshot, which makes the earlier ones superfluous. Since records
// are whole states a snapshot may lie among the changes that come meanwhile.
//
// FORMAT.md has the bytes around them.

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "persist/work_queue.h"
#include "torc/env.h"
#include "torc/status.h"

namespace torc::cluster {

class AvailableLog {
 public:
  // `boot`: tells one run of the machine from the next; 0: not known. The disk must outlive it, and
  // the queue Wait.
  AvailableLog(Disk* disk, std::string directory, uint64_t boot)
      : disk_(*disk), directory_(std::move(directory)), boot_(boot) {}

  struct Found {
    uint64_t bytes = 0;
    // Nothing is missing: all segments are whole, but for what no reply had waited for, and the
    // machine has not stopped since.
    bool is_whole = true;
    std::string damage{};  // for the operator: where reading a segment ended before its end
  };
  // Gives `take` what each batch has, which returns whether it could be read.
  StatusOr<Found> Recover(const std::function<bool(std::string_view records)>& take);

  // A new segment, which begins with `records`.
  Status Begin(std::string_view records);
  // After an error a part may have been written: Begin comes next, and then the same records.
  Status Append(std::string_view records) { return AppendPart(records, records.size()).status(); }
  // The same by so many bytes at a call; true with the last. Only Begin may come in between.
  StatusOr<bool> AppendPart(std::string_view records, size_t part_bytes);
  // All that was written so far, on the queue; `done` on its owner's thread.
  void Sync(WorkQueue* queue, std::function<void(const Status&)> done);
  uint64_t number() const { return number_; }  // of the present segment
  // Removes all segments before that one.
  Status DropBefore(uint64_t number);

  uint64_t segment_bytes() const { return segment_bytes_; }  // of the present one
  uint64_t older_bytes() const { return older_bytes_; }

 private:
  std::string PathOf(uint64_t number) const;
  StatusOr<std::vector<uint64_t>> Numbers() const;
  Status ReadSegment(uint64_t number, const std::function<bool(std::string_view)>& take,
                     Found* found);
  Status Write(std::string_view bytes);

  Disk& disk_;
  const std::string directory_;
  const uint64_t boot_;
  std::unique_ptr<File> file_;
  // For the queue's thread: segments that are not known to be synced, and the present one.
  std::vector<std::shared_ptr<File>> unsynced_;
  uint64_t number_ = 0;
  uint64_t segment_bytes_ = 0;
  uint64_t older_bytes_ = 0;
  size_t appended_bytes_ = 0;  // of the records that are written by parts
};

}  // namespace torc::cluster
