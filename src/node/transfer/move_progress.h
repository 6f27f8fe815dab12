#pragma once

// MoveProgress: the progress of moving the partitions that this node leads to where they belong. A
// move lasts from when one partition is misplaced until none is.

#include <cstdint>
#include <optional>
#include <string>

#include "cluster/ids.h"
#include "command/cluster/cluster_interface.h"

namespace torc::cluster {

class MoveProgress {
 public:
  // Call it a few times a second. `bytes_sent`: since the process began. Returns a log line every
  // few seconds, and at the end of a move that has logged one.
  std::optional<std::string> Look(uint64_t moving, uint64_t bytes_sent, MonoUs now);
  // The progress so far, without its targets and sources.
  const ClusterMoveView& view() const { return view_; }

 private:
  ClusterMoveView view_;
  uint64_t moving_ = 0;
  uint64_t total_ = 0;  // the peak count of misplaced partitions
  MonoUs began_at_;
  uint64_t began_bytes_ = 0;
  MonoUs rate_at_;
  uint64_t rate_bytes_ = 0;
  MonoUs said_at_;
};

}  // namespace torc::cluster
