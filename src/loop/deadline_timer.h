#pragma once

// DeadlineTimer: lets the loop wake when the first of the blocked clients has waited long enough.

#include <algorithm>
#include <cstdint>
#include <utility>

#include "base/ids.h"
#include "command/blocking.h"
#include "net/timer.h"
#include "torc/env.h"

namespace torc {

class DeadlineTimer {
 public:
  // All must outlive the timer.
  DeadlineTimer(EventLoop* loop, Clock* clock)
      : clock_(clock), timer_(loop, [this] { watched_ns_ = BlockingTable::kNoDeadline; }) {}

  // Asked each turn. The timer counts whole milliseconds and may come a little early: then the same
  // deadline starts it again.
  void Watch(int64_t deadline_ns) {
    if (deadline_ns == watched_ns_) return;
    watched_ns_ = deadline_ns;
    if (deadline_ns == BlockingTable::kNoDeadline) return timer_.Stop();
    const int64_t left_ns = std::max<int64_t>(deadline_ns - clock_->MonoNs(), 1);
    timer_.StartOnce(static_cast<uint64_t>((left_ns + kNsPerMs - 1) / kNsPerMs));
  }
  // The same for a time in microseconds of another clock; INT64_MAX: none.
  template <typename NowUs>
  void WatchBy(int64_t due_us, const NowUs& now_us) {
    if (std::exchange(due_us_, due_us) != due_us) {
      due_ns_ = due_us == INT64_MAX ? BlockingTable::kNoDeadline
                                    : clock_->MonoNs() + (due_us - now_us()) * kNsPerUs;
    }
    Watch(due_ns_);
  }

 private:
  Clock* clock_;
  int64_t watched_ns_ = BlockingTable::kNoDeadline;
  int64_t due_us_ = INT64_MAX;
  int64_t due_ns_ = BlockingTable::kNoDeadline;
  Timer timer_;
};

}  // namespace torc
