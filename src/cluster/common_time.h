#pragma once

// CommonTime: the time by which a cluster's keys expire. People and NTP set wall clocks one machine
// at a time; if each node used its own, a key could expire an hour late or early after a failover.
// So nodes use the time that a majority of their clocks agree on, and advance it by their monotonic
// clocks: a jump of one wall clock has no effect.
//
// A wall clock is represented as its reading when our monotonic clock was 0, in milliseconds since
// the Unix epoch; that is constant unless the clock is set. All nodes measure the same clocks, so
// their times agree to within a network round trip. Small differences are slewed a millisecond at a
// time, so that time does not go back. A large one is adopted once it has persisted, because the
// operator has then set the clocks of most machines.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "base/ids.h"

namespace torc::cluster {

class CommonTime {
 public:
  // `kept`: the clock that an earlier process on this machine has used since the machine booted.
  // Without it the time is unknown until another node sends it (Hear) or a majority of clocks
  // agree. After five seconds the median of the other nodes' clocks is enough; after ten, a node
  // that hears nobody uses its own clock.
  explicit CommonTime(std::optional<int64_t> kept) : clock_ms_(kept.value_or(0)), known_(kept) {}

  // Call periodically. `clocks_ms`: our own clock first, then the others that have been measured.
  // `members`: the cluster's node count. Returns true if the time jumped or has just become known.
  bool Look(const std::vector<int64_t>& clocks_ms, size_t members, MonoUs now);
  // Another node's common time was `time` when it answered a request sent at `asked_at`.
  void Hear(UnixMs time, MonoUs asked_at, MonoUs now);

  bool known() const { return known_; }
  int64_t clock_ms() const { return clock_ms_; }

 private:
  int64_t clock_ms_;
  bool known_;
  bool is_slewing_ = false;
  std::optional<MonoUs> began_{};       // time of the first Look
  std::optional<MonoUs> differs_at_{};  // since when the majority has differed from clock_ms_
};

}  // namespace torc::cluster
