#pragma once

// StampLanes: numbers the writes that a shard forwards (command/cluster/stamp.h). Each link has a lane
// of its own, so that a write which waits, for a key or for a failed node, does not keep the receipts of
// all others from being dropped. Lanes are used again, since leaders remember each for minutes.

#include <cstdint>
#include <deque>
#include <vector>

#include "command/cluster/stamp.h"

namespace torc {

struct StampLane {
  uint64_t sender = 0;
  uint32_t round = 0;
  uint64_t oldest = 1;
  std::deque<bool> is_open;  // by number, from `oldest` on
  bool is_taken = false;
};

// What a call keeps of its stamp.
struct LanePlace {
  StampLane* lane = nullptr;  // null: it has none
  uint64_t number = 0;
  uint32_t round = 0;     // in which it was last sent
  bool in_doubt = false;  // it may have run
};

class StampLanes {
 public:
  // `seed`: no other StampLanes of the cluster has had it.
  explicit StampLanes(uint64_t seed) : next_sender_(seed) {}

  StampLane* Take();
  // Its link has ended. It is free once all its numbers are closed.
  void GiveBack(StampLane* lane);

  // For a call that is sent now. It gets a number of `lane` unless it has one.
  static Stamp Open(StampLane* lane, int slot, LanePlace* place);
  // Its link has ended without a reply.
  static void Doubt(LanePlace* place);
  // The call will not be sent under this number again.
  void Close(LanePlace* place);

 private:
  uint64_t next_sender_;
  std::deque<StampLane> lanes_;
  std::vector<StampLane*> free_;
};

}  // namespace torc
