#pragma once

// ClockKeeper: the time that this node's shards go by, as the cluster agrees on it. A file beside the log
// has it for the next process, together with the run of the machine that it belongs to: that process
// may lead again before it has heard of other clocks.

#include <optional>

#include "cluster/common_time.h"
#include "node/driver/driver_context.h"
#include "node/driver/messages.h"

namespace torc::cluster {

class ClockKeeper {
 public:
  explicit ClockKeeper(DriverContext* context) : context_(context) {}

  // At the start: takes the time that the last process has left, if it still holds.
  void Restore();
  // Whether the shards go by the cluster's time. Until then this node serves no partition.
  bool is_set() const { return clock_is_set_; }
  // Another node asks for the time, or answers.
  void OnTime(NodeId from, TimeWord word);
  void Look(GossipNow now);

 private:
  std::optional<int64_t> KeptClock() const;
  void KeepClock();

  DriverContext* context_;
  CommonTime time_{{}};
  int64_t kept_clock_ms_ = INT64_MIN / 2;  // as the file has it
  MonoUs clocks_at_{INT64_MIN};
  bool clock_is_set_ = false;
  bool clock_is_wrong_ = false;
};

}  // namespace torc::cluster
