#pragma once

// ClusterClock: the time that a node of a cluster tells its clients and expires keys by. It runs with
// the monotonic clock, from where the cluster's nodes agree on (cluster/common_time.h), so that a wall
// clock that is set, or is wrong on the machine that takes over, changes no key's time to live.

#include <atomic>
#include <cstdint>
#include <cstdlib>
#include <functional>
#include <utility>

#include "node/shared/boot_clock.h"
#include "torc/env.h"

namespace torc::cluster {

class ClusterClock final : public Clock {
 public:
  // `system` must outlive this one. `mono` is the clock of the node's DriverHost.
  explicit ClusterClock(Clock* system, std::function<MonoUs()> mono = BootNow)
      : system_(system),
        mono_(std::move(mono)),
        at_boot_ms_(system->WallMs() - mono_().value() / 1000) {}

  int64_t WallMs() override { return mono_().value() / 1000 + at_boot_ms_; }
  int64_t WallUs() override { return mono_().value() + at_boot_ms_ * 1000; }
  int64_t MonoNs() override { return system_->MonoNs(); }

  // The nodes agree on whole milliseconds only. The machine's own clock is finer, so it is used
  // wherever it is as near to the common time as that can tell.
  int64_t EventUs() override {
    constexpr int64_t kNearUs = 3000;
    const int64_t common_us = WallUs();
    const int64_t own_us = system_->WallUs();
    return std::abs(own_us - common_us) <= kNearUs ? own_us : common_us;
  }

  // What the time was when the monotonic clock was 0. Thread-safe.
  void Set(int64_t at_boot_ms) { at_boot_ms_ = at_boot_ms; }

 private:
  Clock* system_;
  std::function<MonoUs()> mono_;
  std::atomic<int64_t> at_boot_ms_;
};

}  // namespace torc::cluster
