#pragma once

// MovePace: limits the rate at which partitions are sent, so that clients hardly notice. A move
// competes with them for cores, disks and links, on this node and others; any shortage shows in the
// commit latency. So each shard times one write at a time, and the rate falls while writes take much longer
// than usual.
//
// Pure: the caller passes in the time.

#include <cstdint>
#include <optional>
#include <vector>

#include "cluster/ids.h"

namespace torc::cluster {

class alignas(64) WriteTimer {
 public:
  bool is_timing() const { return timed_.has_value(); }
  // Starts timing a write that was just proposed. Must not be called while is_timing().
  void Time(GroupId group, LogIndex index, MonoUs now) { timed_ = {group, index, now}; }
  bool Ends(GroupId group, LogIndex committed) const {
    return timed_.has_value() && timed_->group == group && timed_->index <= committed;
  }
  // The timed write is committed.
  void End(MonoUs now);

 private:
  friend class MovePace;
  struct Timed {
    GroupId group;
    LogIndex index;
    MonoUs since;
  };

  std::optional<Timed> timed_;
  double waits_us_ = 0;  // sums since the last Look: of the latencies, and of their squares
  double squared_waits_ = 0;
};

class MovePace {
 public:
  // The lowest rate that it ever sets.
  static constexpr uint64_t kBytesPerSMin = uint64_t{2} << 20;
  // An urgent move begins so many times as fast, and keeps so many times that lowest rate.
  static constexpr uint64_t kUrgentFactor = 4;

  explicit MovePace(size_t shard_count) : timers_(shard_count) {}
  WriteTimer& timer(size_t shard) { return timers_[shard]; }

  struct Sight {
    bool moves = false;
    uint64_t bytes_sent = 0;       // since the process began
    int64_t slowdown_percent = 0;  // how much longer writes may take; 0: no limit
    bool is_urgent = false;        // writes may take some milliseconds longer than that
  };
  // Adjusts the rate; call it ten times a second.
  void Look(const Sight& sight, MonoUs now);
  // The rate at which to send; 0: no limit.
  uint64_t bytes_per_s() const { return bytes_per_s_; }

 private:
  // The mean latency of a write that arrives at a random moment since the last Look; nothing if too
  // few were timed.
  std::optional<double> TakeWaitUs(MonoUs now);
  void Learn(double wait_us, const Sight& sight);

  std::vector<WriteTimer> timers_;
  std::optional<double> usual_us_;
  uint64_t bytes_per_s_ = 0;
  bool was_noticed_ = false;  // clients were slowed during this move
  uint64_t bytes_sent_ = 0;   // at the last look
  MonoUs looked_at_;
};

}  // namespace torc::cluster
