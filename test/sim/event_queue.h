#pragma once

// The simulator's only source of order: events by time, and within one instant by insertion. Two runs
// that push the same events pop them in the same order.

#include <algorithm>
#include <cstdint>
#include <functional>
#include <utility>
#include <vector>

#include "sim/sim_time.h"

namespace torc::cluster::sim {

class EventQueue {
 public:
  void Push(SimTime at, std::function<void()> event) {
    if (free_slots_.empty()) {
      free_slots_.push_back(events_.size());
      events_.emplace_back();
    }
    events_[free_slots_.back()] = std::move(event);
    heap_.push_back({at, next_seq_++, free_slots_.back()});
    free_slots_.pop_back();
    std::ranges::push_heap(heap_, std::greater());
  }
  // kNever if there is no event.
  SimTime NextTime() const { return heap_.empty() ? kNever : heap_.front().at; }
  std::function<void()> Pop() {
    std::ranges::pop_heap(heap_, std::greater());
    free_slots_.push_back(heap_.back().slot);
    heap_.pop_back();
    return std::move(events_[free_slots_.back()]);
  }

 private:
  // The heap moves these, not the events.
  struct Key {
    SimTime at;
    uint64_t seq = 0;
    size_t slot = 0;
    bool operator>(const Key& other) const {
      return at != other.at ? at > other.at : seq > other.seq;
    }
  };

  std::vector<Key> heap_;
  std::vector<std::function<void()>> events_;
  std::vector<size_t> free_slots_;
  uint64_t next_seq_ = 0;
};

}  // namespace torc::cluster::sim
