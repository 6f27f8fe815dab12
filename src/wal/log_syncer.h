#pragma once

// LogSyncer: brings the log to the disk, its segments in order, so that what is synced has no gap.
// The syncs run on the work queue, one for all that was written while the last one ran. After
// one has failed all do: a later one would succeed without the pages that the kernel has dropped.

#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

#include "persist/work_queue.h"
#include "torc/env.h"
#include "torc/status.h"
#include "wal/log_folder.h"

namespace torc::cluster {

class LogSyncer {
 public:
  // Both must outlive it.
  LogSyncer(const LogFolder* folder, WorkQueue* queue) : folder_(folder), queue_(queue) {}
  // All jobs have been waited for.

  // All of the log up to `position` is synced, and its segments' names are.
  void StartAt(uint64_t position) { synced_ = position; }
  // A new segment begins at `position`; `file` is for its syncs only.
  void AddSegment(uint64_t position, std::unique_ptr<File> file);

  // Syncs what was written, which is the log up to `written`; if that went well, does `work` on the
  // queue; then calls `done` on this thread, when synced() has grown.
  void Sync(uint64_t written, std::function<void()> work, std::function<void(const Status&)> done);
  size_t running() const { return running_; }
  uint64_t synced() const { return synced_; }
  // Until no job runs.
  void Wait();

 private:
  struct Segment {
    uint64_t position;
    std::shared_ptr<File> file;  // of the queue's thread, while jobs run
  };

  const LogFolder* folder_;
  WorkQueue* queue_;
  std::vector<Segment> segments_;  // not known to be synced, and the last one
  uint64_t synced_ = 0;
  size_t running_ = 0;
  Status outcome_;  // of the syncs so far; the queue's
};

}  // namespace torc::cluster
