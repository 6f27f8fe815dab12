#pragma once

// How fast the processor's counter runs, measured against a clock. The thread may lose its core
// between any two readings, and whole milliseconds would be taken for a few ticks: so each reading of
// the clock stands between two of the counter, and of several the closest counts.

#include <cstdint>

namespace torc {

struct TickRate {
  double ns_per_tick = 0;  // 0: the counter stands still
  uint64_t first_tick = 0;
  int64_t first_ns = 0;  // at that tick
};

// Takes some milliseconds.
template <typename ReadTicks, typename ReadNs>
TickRate MeasureTickRate(ReadTicks&& read_ticks, ReadNs&& read_ns) {
  constexpr int kTries = 8;
  constexpr int64_t kMeasuredNs = 5'000'000;
  const auto read_both = [&] {
    TickRate closest;
    uint64_t least_gap = UINT64_MAX;
    for (int i = 0; i < kTries; ++i) {
      const uint64_t before = read_ticks();
      const int64_t ns = read_ns();
      const uint64_t gap = read_ticks() - before;
      if (gap >= least_gap) continue;
      least_gap = gap;
      closest = {.first_tick = before + gap / 2, .first_ns = ns};
    }
    return closest;
  };
  TickRate rate = read_both();
  while (read_ns() - rate.first_ns < kMeasuredNs) {
  }
  const TickRate last = read_both();
  if (last.first_tick <= rate.first_tick) return {};
  rate.ns_per_tick = static_cast<double>(last.first_ns - rate.first_ns) /
                     static_cast<double>(last.first_tick - rate.first_tick);
  return rate;
}

}  // namespace torc
