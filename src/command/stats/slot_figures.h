#pragma once

// SlotFigures: what the commands for each slot of a cluster take, while cluster-slot-stats-enabled
// asks for it. One per shard; who reads adds them up.

#include <cstddef>
#include <cstdint>
#include <vector>

#include "base/ids.h"

namespace torc {

class CommandContext;

class SlotFigures {
 public:
  struct Slot {
    uint64_t cpu_ns = 0;
    uint64_t bytes_in = 0;
    uint64_t bytes_out = 0;
  };

  SlotFigures() : slots_(kSlotCount) {}
  // The command ran for so long and answered so many bytes. A script counts as a whole, a
  // transaction command by command.
  void Note(const CommandContext& context, int64_t duration_ns, size_t reply_bytes);
  const Slot& Of(int slot) const { return slots_[static_cast<size_t>(slot)]; }

 private:
  std::vector<Slot> slots_;
};

}  // namespace torc
