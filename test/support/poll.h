#pragma once

// Bounded polls: how tests wait for another thread or process.

#include <chrono>
#include <cstdint>
#include <thread>

namespace torc::testing {

// Milliseconds of a monotonic clock.
inline int64_t SteadyMs() {
  const auto now = std::chrono::steady_clock::now().time_since_epoch();
  return std::chrono::duration_cast<std::chrono::milliseconds>(now).count();
}

// The step of every bounded poll.
inline void PollPause() {
  std::this_thread::sleep_for(std::chrono::milliseconds(5));
}

// Calls `done` every few milliseconds until it returns true or the time is up; its last answer.
template <typename Done>
bool PollUntil(int timeout_ms, Done done) {
  const int64_t deadline = SteadyMs() + timeout_ms;
  while (!done()) {
    if (SteadyMs() >= deadline) return done();
    PollPause();
  }
  return true;
}

}  // namespace torc::testing
