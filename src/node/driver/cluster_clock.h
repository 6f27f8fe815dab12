#pragma once

// ClusterClock: the time that a node of a cluster tells its clients and expires keys by. It runs with
// the monotonic clock, from where the cluster's nodes agree on (cluster/common_time.h), so that a wall
// clock that is set, or is wrong on the machine that takes over, changes no key's time to live.

#include <atomic>
#include <cstdint>

#include "node/driver/boot_clock.h"
#include "torc/env.h"

namespace torc::cluster {

class ClusterClock final : public Clock {
 public:
  // It must outlive this one.
  explicit ClusterClock(Clock* system)
      : system_(system), at_boot_ms_(system->WallMs() - BootNow().value() / 1000) {}

  int64_t WallMs() override { return BootNow().value() / 1000 + at_boot_ms_; }
  int64_t WallUs() override { return BootNow().value() + at_boot_ms_ * 1000; }
  int64_t MonoNs() override { return system_->MonoNs(); }

  // What the time was when BootNow was 0. Any thread.
  void Set(int64_t at_boot_ms) { at_boot_ms_ = at_boot_ms; }

 private:
  Clock* system_;
  std::atomic<int64_t> at_boot_ms_;
};

}  // namespace torc::cluster
