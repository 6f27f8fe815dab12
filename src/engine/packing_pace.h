#pragma once

// PackingPace: when a shard packs values in the background, and for how much of its time
// (store/packing/README.md). It serves the shard's keys and its copies alike.

#include <cstddef>
#include <cstdint>
#include <utility>

#include "engine/defrag.h"
#include "store/keyspace.h"
#include "store/memory_budget.h"
#include "torc/env.h"

namespace torc {

struct PackingUrge;

class PackingPace {
 public:
  // All must outlive it.
  PackingPace(const MemoryBudget* budget, Keyspace* keyspace, Defrag* defrag, Clock* clock)
      : budget_(budget), keyspace_(keyspace), defrag_(defrag), clock_(clock) {}

  // A slice, once per turn; true if there is more to do at once.
  bool Step() {
    // A node that only applies copies ticks once a second.
    if (!is_running_ && !is_pressed_ && budget_->ExcessBytes() == 0) [[likely]]
      return false;
    return StepSlice();
  }
  // `hz` times a second.
  void EveryTick(size_t shard_count);
  // Lets the dictionaries, and whoever loads a file, know the time and the settings.
  void TellShelf();
  bool is_running() const { return is_running_; }
  // Since the last call.
  int64_t TakeLongestSliceNs() { return std::exchange(longest_slice_ns_, 0); }

 private:
  bool IsRoomScarce() const;
  size_t DataBytes() const;
  size_t SavedBytes() const;
  bool IsMemoryWanted(size_t shard_count) const;
  // Whether the shard has had next to nothing to do for a second. Once a tick.
  bool IsQuiet(int64_t passed_ns);
  size_t RoomForHotBytes(size_t free_bytes, size_t shard_count) const;
  int64_t PercentOfTime() const;
  void GiveBackPages();
  PackingUrge Urge() const;
  bool StepSlice();

  const MemoryBudget* budget_;
  Keyspace* keyspace_;
  Defrag* defrag_;
  Clock* clock_;
  bool is_wanted_ = false;
  bool is_pressed_ = false;
  bool is_quiet_ = false;
  bool is_running_ = false;
  bool copies_come_first_ = false;  // by turns
  int64_t allowance_ns_ = 0;        // what may still be spent until the next tick
  int64_t last_tick_ns_ = 0;
  int64_t quiet_ns_ = 0;  // since the last tick that was not quiet
  int64_t longest_slice_ns_ = 0;
  size_t sliced_bytes_ = SIZE_MAX;  // DataBytes after the last slice
  uint64_t last_event_count_ = 0;
  size_t given_back_bytes_ = 0;  // SavedBytes when Defrag was last asked
};

}  // namespace torc
