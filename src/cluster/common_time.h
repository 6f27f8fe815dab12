#pragma once

// CommonTime: the time that a cluster's keys expire by. Wall clocks are set by people and by NTP, one
// machine at a time; were each node to go by its own, a key would live an hour too long, or end an hour
// too early, when another node takes over. So nodes go by what most of their clocks agree on, and by
// their monotonic clocks in between: a clock that jumps moves nothing.
//
// A clock is told as what it shows when our monotonic clock is 0, in milliseconds since the Unix
// epoch: as long as nobody sets it that is a constant. All machines' sets, and so their times, agree
// to within the network's round trip. Small differences are made up for a millisecond at a time, so
// that time does not go back; a large one is followed once it has lasted, for then the operator has
// set the clocks of most machines.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "base/ids.h"

namespace torc::cluster {

class CommonTime {
 public:
  // `kept`: the time that a former process on this machine went by, since the machine was started.
  // Otherwise nothing is known until another node tells it (Hear), most clocks are, or, for five seconds, only those of others. A node
  // that hears nobody goes by its own clock after ten.
  explicit CommonTime(std::optional<int64_t> kept) : clock_ms_(kept.value_or(0)), known_(kept) {}

  // From time to time. `clocks_ms`: our own first, then those of others, as far as they have been
  // measured; `members`: how many nodes the cluster has. True if there was a jump.
  bool Look(const std::vector<int64_t>& clocks_ms, size_t members, MonoUs now);
  // Another node went by `time` when it answered a question of `asked_at`.
  void Hear(UnixMs time, MonoUs asked_at, MonoUs now);

  bool known() const { return known_; }
  int64_t clock_ms() const { return clock_ms_; }

 private:
  int64_t clock_ms_;
  bool known_;
  std::optional<MonoUs> began_{};       // the first look
  std::optional<MonoUs> differs_at_{};  // since then most clocks have shown another time
};

}  // namespace torc::cluster
