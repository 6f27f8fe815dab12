#pragma once

// StampLanes: numbers the writes that a shard forwards (command/session/stamp.h). Each link has its
// own lane (a sequence of numbers), so that a write waiting for a key or a failed node does not
// keep leaders from dropping the receipts of all other writes. Lanes are reused, because leaders
// remember each one for minutes.

#include <cstdint>
#include <deque>
#include <vector>

#include "command/session/stamp.h"

namespace torc {

struct StampLane {
  uint64_t sender = 0;
  uint32_t round = 0;
  uint64_t oldest = 1;
  std::deque<bool> is_open;  // by number, from `oldest` on
  bool is_taken = false;
};

// The state that a call keeps about its stamp.
struct LanePlace {
  StampLane* lane = nullptr;  // null: the call has no number
  uint64_t number = 0;
  uint32_t round = 0;     // the lane's round when the call was last sent
  bool in_doubt = false;  // the call may have run
};

class StampLanes {
 public:
  // `seed` must differ from that of every other StampLanes the cluster has had.
  explicit StampLanes(uint64_t seed) : next_sender_(seed) {}

  StampLane* Take();
  // Called when the lane's link has ended. The lane is free once all its numbers are closed.
  void GiveBack(StampLane* lane);

  // Returns the stamp for a call about to be sent. The call gets the next number of `lane`, unless
  // it already has a number.
  static Stamp Open(StampLane* lane, int slot, LanePlace* place);
  // Records that the call's link ended without a reply, so the call may have run.
  static void Doubt(LanePlace* place);
  // Closes the call's number: the call will not be sent under it again.
  void Close(LanePlace* place);

 private:
  uint64_t next_sender_;
  std::deque<StampLane> lanes_;
  std::vector<StampLane*> free_;
};

}  // namespace torc
