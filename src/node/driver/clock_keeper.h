#pragma once

// ClockKeeper: the cluster's agreed time, which this node's shards use. It is saved in a file
// beside the log, with the machine's boot id: after a restart the node may lead again before it has
// heard of other clocks.

#include <optional>

#include "cluster/common_time.h"
#include "node/driver/driver_context.h"
#include "node/wire/messages.h"

namespace torc::cluster {

class ClockKeeper {
 public:
  explicit ClockKeeper(DriverContext* context) : context_(context) {}

  // At the start: restores the time that the last process saved, if it is still valid.
  void Restore();
  // Whether the shards go by the cluster's time. Until then this node serves no partition.
  bool is_set() const { return clock_is_set_; }
  // Another node asks for the time, or answers.
  void OnTime(NodeId from, TimeWord word);
  void Look(GossipNow now);
  // After a gossip message: suspends the node's leases if its clock may have stood still.
  void FollowJumps();

 private:
  std::optional<int64_t> KeptClock() const;
  void KeepClock();

  DriverContext* context_;
  CommonTime time_{{}};
  int64_t kept_clock_ms_ = INT64_MIN / 2;  // the value in the file
  MonoUs clocks_at_{INT64_MIN};
  bool clock_is_set_ = false;
  bool clock_is_wrong_ = false;
};

}  // namespace torc::cluster
