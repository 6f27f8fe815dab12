#pragma once

// SteadyCounter: turns the processor's counter into nanoseconds that never go back. Suspending or
// hibernating resets the counter on many machines; the time then goes on from where it was. Thread-safe.

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <mutex>

#include "host/tick_rate.h"

namespace torc {

class SteadyCounter {
 public:
  explicit SteadyCounter(const TickRate& rate)
      : ns_per_tick_(rate.ns_per_tick),
        window_ticks_(static_cast<uint64_t>(kWindowNs / rate.ns_per_tick)),
        window_from_(rate.first_tick),
        zero_ns_(rate.first_ns - NsOf(rate.first_tick)) {}

  template <typename ReadTicks>
  int64_t NowNs(const ReadTicks& read_ticks) {
    const uint64_t from = window_from_.load(std::memory_order_acquire);
    const uint64_t ticks = read_ticks();
    if (ticks - from >= window_ticks_) [[unlikely]]
      return MoveWindow(read_ticks);
    return zero_ns_.load(std::memory_order_relaxed) + NsOf(ticks);
  }

 private:
  // Every reading lies in a window of this length, so the window's end is later than all of them.
  static constexpr double kWindowNs = 1e8;

  int64_t NsOf(uint64_t ticks) const {
    return static_cast<int64_t>(static_cast<double>(static_cast<int64_t>(ticks)) * ns_per_tick_);
  }
  template <typename ReadTicks>
  [[gnu::noinline]] int64_t MoveWindow(const ReadTicks& read_ticks) {
    const std::lock_guard lock(mutex_);
    const uint64_t ticks = read_ticks();
    if (ticks < window_from_) zero_ns_ += NsOf(window_from_ + window_ticks_) - NsOf(ticks);
    // It begins a little earlier, for cores whose counters differ.
    window_from_ = ticks - std::min(ticks, window_ticks_ / 8);
    return zero_ns_ + NsOf(ticks);
  }

  const double ns_per_tick_;
  const uint64_t window_ticks_;
  std::atomic<uint64_t> window_from_;
  std::atomic<int64_t> zero_ns_;  // the time when the counter was 0
  std::mutex mutex_;
};

}  // namespace torc
