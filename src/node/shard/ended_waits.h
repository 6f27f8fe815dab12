#pragma once

// EndedWaits: the causes for which parked commands (command/session/wait_cause.h) are to be tried again: at
// once, because a part of the shard has ended them, or when their time has come.

#include <algorithm>
#include <cstdint>
#include <utility>

#include "base/ids.h"
#include "command/route.h"

namespace torc::cluster {

class EndedWaits {
 public:
  void End(WaitCauses causes) { ended_.Add(causes); }
  // Ends them by this time at the latest.
  void EndBy(WaitCauses causes, MonoUs deadline) {
    timed_.Add(causes);
    deadline_ = std::min(deadline_, deadline);
  }
  Route ParkUntil(WaitCause cause, MonoUs deadline) {
    EndBy({cause}, deadline);
    return Route::Parked(cause);
  }
  // Ends all that have a deadline now, and leaves the deadline in place.
  void EndTimed() { ended_.Add(timed_); }

  bool has_ended() const { return !ended_.empty(); }
  // The earliest; INT64_MAX: none.
  MonoUs deadline() const { return deadline_; }
  bool has_deadline() const { return !timed_.empty(); }
  void NoteTime(MonoUs now) {
    if (now < deadline_) return;
    ended_.Add(std::exchange(timed_, {}));
    deadline_ = MonoUs(INT64_MAX);
  }
  // Each cause is told once.
  WaitCauses Take() { return std::exchange(ended_, {}); }

 private:
  WaitCauses ended_;
  WaitCauses timed_;
  MonoUs deadline_{INT64_MAX};
};

}  // namespace torc::cluster
