#pragma once

// OpenWait: a request that has waited and is not answered yet, or several that were run together and wait
// for the same replies. WaitTimes (loop/wait_times.h) follows them.

#include <cstdint>
#include <vector>

#include "command/session/reply_queue.h"
#include "command/session/wait_cause.h"
#include "command/spec/command_registry.h"
#include "command/stats/command_log.h"

namespace torc {

// Time waited, and the cause of most of it.
class WaitTime {
 public:
  // Boyer and Moore's majority vote, weighted by time.
  void Add(WaitCause cause, int64_t duration_ns) {
    if (cause == WaitCause::kNone) return;
    total_ns_ += duration_ns;
    lead_ns_ += cause == cause_ ? duration_ns : -duration_ns;
    if (lead_ns_ >= 0) return;
    cause_ = cause;
    lead_ns_ = -lead_ns_;
  }
  // So much of the time that is yet to be added has this cause, whichever is given then.
  void Explain(WaitCause cause, int64_t duration_ns) {
    Add(cause, 2 * duration_ns);
    total_ns_ -= 2 * duration_ns;
  }
  // So much of the time that is yet to be added is no wait.
  void Discount(int64_t duration_ns) { total_ns_ -= duration_ns; }
  int64_t total_ns() const { return total_ns_; }
  WaitCause cause() const { return cause_; }

 private:
  int64_t total_ns_ = 0;
  int64_t lead_ns_ = 0;  // of cause_ over all others
  WaitCause cause_ = WaitCause::kNone;
};

struct OpenWait {
  enum class Stage : uint8_t {
    kUnrun,        // it is its connection's next command, perhaps not for the first time
    kCoordinated,  // its reply has no place in the queue yet
    kReplying,     // its reply lies before `end`
  };
  struct Calls {
    const Command* command;
    uint32_t count;
  };

  std::vector<Calls> calls;
  const Command* shown = nullptr;  // the call that stands for all in SLOWLOG
  KeptArgs args;                   // its arguments
  Stage stage = Stage::kUnrun;
  uint32_t runs = 0;     // of each call
  bool commits = false;  // it writes, and other shards hold such replies for the log or the copies
  ReplyQueue::Mark end;
  int64_t began_ns = 0;
  WaitTime time;  // until `since_ns`
  int64_t since_ns = 0;
  WaitCause cause = WaitCause::kNone;  // from then on
};

}  // namespace torc
