#pragma once

// EndMarks: a witness of how far a node's logs went. A log that was cut, lost its last segment or was
// put back from an older copy looks like one that ends there; this file, beside it, knows better. It
// gets a record whenever the logs have grown, ten times a second at most, and is never synced: a mark
// that is lost only proves less.

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "base/ids.h"
#include "persist/work_queue.h"
#include "torc/env.h"

namespace torc::cluster {

struct EndMark {
  uint64_t log_id = 0;
  uint64_t boot = 0;             // a hash of the machine's run; 0: not known
  uint64_t written = 0;          // a position that the log had reached …
  uint64_t synced = 0;           // … and one up to which it was on the disk
  uint64_t available_bytes = 0;  // of the log that earlier releases had for available keys
  UnixMs at{};
  bool operator==(const EndMark&) const = default;

  // Only what was synced outlives the machine's run.
  bool IsOfRun(uint64_t present_boot) const { return boot != 0 && boot == present_boot; }
};

class EndMarks {
 public:
  static constexpr const char* kName = "end";
  // A mark is repeated so often even if nothing has grown, so its age tells how long the node was down.
  static constexpr int64_t kRepeatMs = 60'000;

  // The last whole mark of the folder's file, if there is one.
  static std::optional<EndMark> Read(Disk* disk, const std::string& directory);

  // Disk and queue must outlive it, and the disk the queue's jobs.
  EndMarks(Disk* disk, WorkQueue* queue, const std::string& directory);

  // Does nothing while the former mark is being written, or if this one says nothing new.
  void Note(const EndMark& mark);
  // Blocks until the mark is written.
  void NoteLast(const EndMark& mark);

 private:
  struct Writer;

  WorkQueue* queue_;
  std::shared_ptr<Writer> writer_;
  EndMark noted_;
};

}  // namespace torc::cluster
