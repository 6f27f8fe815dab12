#pragma once

// KeyHolds: which keys of the process a pipeline is writing, and which other commands want. A key is
// known by its cell, which is the same on all nodes. Keys that share a cell only make each other wait.
//
// Hold and Want change the same word, so of two that meet at least one sees the other.

#include <array>
#include <atomic>
#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "base/crc.h"

namespace torc {

using KeyCell = uint16_t;

inline KeyCell CellOf(std::string_view key) {
  return static_cast<KeyCell>(Crc32c(0, key));
}

// The keys of a command.
struct WantedKeys {
  std::vector<KeyCell> cells;
  bool all = false;  // it may touch keys that it does not name

  bool empty() const { return cells.empty() && !all; }
  void clear() {
    cells.clear();
    all = false;
  }
};

// Thread-safe.
class KeyHolds {
 public:
  // --- For who writes. Each Begin needs its End, whatever it returns.
  // False: somebody wants all keys.
  bool Begin() {
    ++holders_;
    return wanting_all_ == 0;
  }
  // False: the cell is held or wanted.
  bool Hold(KeyCell cell) {
    uint16_t free = 0;
    return cells_[cell].compare_exchange_strong(free, kHeld);
  }
  // Returns whether somebody waits for that.
  bool End(std::span<const KeyCell> held) {
    bool is_wanted = false;
    for (const KeyCell cell : held) is_wanted |= cells_[cell].fetch_sub(kHeld) != kHeld;
    return (--holders_ == 0 && wanting_all_ != 0) || is_wanted;
  }

  // --- For all commands
  bool any() const { return holders_ != 0; }
  bool IsHeld(KeyCell cell) const { return (cells_[cell] & kHeld) != 0; }
  bool IsHeld(const WantedKeys& keys) const {
    for (const KeyCell cell : keys.cells) {
      if (IsHeld(cell)) return true;
    }
    return keys.all && any();
  }
  // No new hold gets these keys until Unwant.
  void Want(const WantedKeys& keys) {
    for (const KeyCell cell : keys.cells) cells_[cell] += kWanted;
    if (keys.all) ++wanting_all_;
  }
  void Unwant(const WantedKeys& keys) {
    for (const KeyCell cell : keys.cells) cells_[cell] -= kWanted;
    if (keys.all) --wanting_all_;
  }

 private:
  static constexpr uint16_t kHeld = 1;
  static constexpr uint16_t kWanted = 2;  // for each who does

  alignas(64) std::atomic<uint32_t> holders_ = 0;
  std::atomic<uint32_t> wanting_all_ = 0;
  alignas(64) std::array<std::atomic<uint16_t>, size_t{UINT16_MAX} + 1> cells_{};
};

// A connection's part in the order of writes (WriteOrder).
struct OrderSeat {
  static constexpr int kNoLane = -1;
  static constexpr int kSeveralLanes = -2;

  // Of the commands that come next in its input: so many run under its hold, or will not get one.
  size_t covered = 0;
  size_t uncovered = 0;
  bool holds = false;
  std::vector<KeyCell> held;
  uint64_t number = 0;  // of the hold at the other nodes; 0: they have none
  int lane = kNoLane;   // the partition of its writes that are under way without a hold
  WantedKeys wanted;

  bool is_idle() const { return !holds && lane == kNoLane && wanted.empty(); }
};

}  // namespace torc
