#pragma once

// SlotFigures: what the commands for each slot of a cluster take, while cluster-slot-stats-enabled
// asks for it. One per shard; who reads adds them up.

#include <cstddef>
#include <cstdint>
#include <vector>

#include "base/ids.h"

namespace torc {

class SlotFigures {
 public:
  struct Slot {
    uint64_t cpu_ns = 0;
    uint64_t bytes_in = 0;
    uint64_t bytes_out = 0;
  };

  SlotFigures() : slots_(kSlotCount) {}
  Slot& Of(int slot) { return slots_[static_cast<size_t>(slot)]; }
  const Slot& Of(int slot) const { return slots_[static_cast<size_t>(slot)]; }

 private:
  std::vector<Slot> slots_;
};

}  // namespace torc
