#include "loop/forward/stamp_lanes.h"

#include <utility>

namespace torc {

StampLane* StampLanes::Take() {
  if (free_.empty()) {
    free_.push_back(&lanes_.emplace_back());
    free_.back()->sender = next_sender_++;
  }
  StampLane* const lane = free_.back();
  free_.pop_back();
  lane->is_taken = true;
  return lane;
}

void StampLanes::GiveBack(StampLane* lane) {
  lane->is_taken = false;
  if (lane->is_open.empty()) free_.push_back(lane);
}

Stamp StampLanes::Open(StampLane* lane, int slot, LanePlace* place) {
  if (place->lane == nullptr) {
    place->lane = lane;
    place->number = lane->oldest + lane->is_open.size();
    lane->is_open.push_back(true);
  }
  place->round = place->lane->round;
  return {.is_repeat = static_cast<uint8_t>(place->in_doubt),
          .slot = static_cast<uint16_t>(slot),
          .round = place->round,
          .sender = place->lane->sender,
          .number = place->number,
          .oldest = place->lane->oldest};
}

void StampLanes::Doubt(LanePlace* place) {
  place->in_doubt = true;
  if (place->lane->round == place->round) ++place->lane->round;
}

void StampLanes::Close(LanePlace* place) {
  StampLane* const lane = std::exchange(place->lane, nullptr);
  if (lane == nullptr) return;
  lane->is_open[place->number - lane->oldest] = false;
  for (; !lane->is_open.empty() && !lane->is_open.front(); ++lane->oldest)
    lane->is_open.pop_front();
  if (lane->is_open.empty() && !lane->is_taken) free_.push_back(lane);
}

}  // namespace torc
