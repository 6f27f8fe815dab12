#include "types/search/vectors/hnsw_choice.h"

#include <algorithm>
#include <cmath>
#include <cstring>

namespace torc {

void HnswChoice::Begin(std::span<const NearSlot> candidates, std::span<const VectorSlot> kept,
                       size_t limit) {
  candidates_.assign(candidates.begin(), candidates.end());
  std::sort(candidates_.begin(), candidates_.end(),
            [](NearSlot a, NearSlot b) { return a.distance < b.distance; });
  chosen_.assign(kept.begin(), kept.end());
  next_ = copies_ = 0;
  limit_ = limit;
}

uint64_t HnswChoice::Step() {
  const NearSlot candidate = candidates_[next_++];
  const char* vector = slots_.vector(candidate.slot);
  uint64_t units = 1;
  // An infinite distance comes from NaN or an overflow, and such a link leads nowhere.
  if (std::isinf(candidate.distance) && !chosen_.empty()) return units;
  for (const VectorSlot slot : chosen_) {
    units += slots_.space().distance_units();
    // A removed node is about to lose its links, so it stands in for no other.
    if (slots_.Distance(vector, slot) < candidate.distance && slots_.IsLive(slot)) return units;
  }
  // Copies of the node's own vector never exclude each other. If they could fill its list, they
  // would form a clique with no way out.
  const bool is_copy = !chosen_.empty() && std::memcmp(vector, slots_.vector(chosen_.back()),
                                                       slots_.space().record_bytes()) == 0;
  if (is_copy && copies_ >= limit_ / 4) return units;
  copies_ = is_copy ? copies_ + 1 : 0;
  chosen_.push_back(candidate.slot);
  return units;
}

}  // namespace torc
