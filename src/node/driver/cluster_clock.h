#pragma once

// ClusterClock: the time that a node of a cluster tells its clients and expires keys by. It runs with
// the monotonic clock, from where the cluster's nodes agree on (cluster/common_time.h), so that a wall
// clock that is set, or is wrong on the machine that takes over, changes no key's time to live.

#include <atomic>
#include <cstdint>
#include <cstdlib>
#include <functional>
#include <utility>

#include "node/driver/boot_clock.h"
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

  // The nodes agree on whole milliseconds only. If the machine's own clock is as near as that can tell,
  // it is the better one to order events of different nodes by: returns how far it is ahead, else 0.
  int64_t FineOffsetUs() {
    constexpr int64_t kNearUs = 3000;
    const int64_t offset_us = system_->WallUs() - WallUs();
    return std::abs(offset_us) <= kNearUs ? offset_us : 0;
  }

  // What the time was when the monotonic clock was 0. Thread-safe.
  void Set(int64_t at_boot_ms) { at_boot_ms_ = at_boot_ms; }

 private:
  Clock* system_;
  std::function<MonoUs()> mono_;
  std::atomic<int64_t> at_boot_ms_;
};

}  // namespace torc::cluster
