#pragma once

// HnswChoice: chooses a node's links among candidates (algorithm 4 of the paper), a candidate at a
// time, the nearest first. A candidate is passed over if a chosen node is nearer to it than the
// node itself is, so links point in different directions.

#include <cstdint>
#include <span>
#include <vector>

#include "types/search/vectors/hnsw_beam.h"
#include "types/search/vectors/vector_slots.h"

namespace torc {

class HnswChoice {
 public:
  // `slots` outlives the choice.
  explicit HnswChoice(const VectorSlots& slots) : slots_(slots) {}

  // `kept` are chosen already, and count towards the `limit`.
  void Begin(std::span<const NearSlot> candidates, std::span<const VectorSlot> kept, size_t limit);
  bool done() const { return next_ == candidates_.size() || chosen_.size() >= limit_; }
  // Returns its work, in the units of Pace.
  uint64_t Step();
  const std::vector<VectorSlot>& chosen() const { return chosen_; }

 private:
  const VectorSlots& slots_;
  std::vector<NearSlot> candidates_;
  size_t next_ = 0;
  std::vector<VectorSlot> chosen_;
  size_t limit_ = 0;
  size_t copies_ = 0;  // of the last chosen vector among those chosen before it
};

}  // namespace torc
