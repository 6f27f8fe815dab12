#include "types/search/vectors/hnsw_beam.h"

#include <algorithm>
#include <utility>

#include "base/prefetch.h"

namespace torc {
namespace {

constexpr auto kNearestOnTop = [](NearSlot a, NearSlot b) { return a.distance > b.distance; };
constexpr auto kFarthestOnTop = [](NearSlot a, NearSlot b) { return a.distance < b.distance; };
// The processor's own prefetcher takes over from there.
constexpr size_t kVectorPrefetchBytesMax = 512;

constexpr size_t kDescentWidthMax = 16;
constexpr size_t kDescentVisitsMax = 512;  // on each level

}  // namespace

NearSlot HnswBeam::Descend(const char* query, Goal goal) {
  NearSlot best{slots_.Distance(query, graph_.entry()), graph_.entry()};
  for (uint32_t level = graph_.level(best.slot); level > goal.level; --level) {
    Begin(best, {.level = level, .width = std::clamp<size_t>(goal.width / 4, 2, kDescentWidthMax)});
    // Where most nodes are removed, a beam would not fill before it has seen the whole level.
    while (visited_.size() < kDescentVisitsMax && Step(query)) {
    }
    if (!kept_.empty()) best = std::ranges::min(kept_, {}, &NearSlot::distance);
  }
  return best;
}

void HnswBeam::Begin(NearSlot start, const Goal& goal) {
  for (const VectorSlot slot : visited_) marks_[slot / 64] = 0;
  marks_.resize(slots_.end() / 64 + 1);
  open_.clear();
  kept_.clear();
  reached_.clear();
  goal_ = goal;
  bound_ = std::numeric_limits<double>::infinity();
  visited_.assign(1, start.slot);
  marks_[start.slot / 64] = uint64_t{1} << (start.slot % 64);
  Admit(start);
}

void HnswBeam::Admit(NearSlot node) {
  open_.push_back(node);
  std::push_heap(open_.begin(), open_.end(), kNearestOnTop);
  if (!slots_.IsLinked(node.slot)) return;
  if (goal_.filter != nullptr && !(*goal_.filter)(slots_.document(node.slot))) return;
  if (node.distance <= goal_.reach) reached_.push_back(node);
  kept_.push_back(node);
  std::push_heap(kept_.begin(), kept_.end(), kFarthestOnTop);
  if (kept_.size() > goal_.width) {
    std::pop_heap(kept_.begin(), kept_.end(), kFarthestOnTop);
    kept_.pop_back();
  }
  if (kept_.size() == goal_.width) bound_ = std::max(kept_.front().distance, goal_.reach);
}

bool HnswBeam::Step(const char* query) {
  if (open_.empty() || open_.front().distance > bound_) return false;
  const HnswGraph::Links links = graph_.links(open_.front().slot, goal_.level);
  std::pop_heap(open_.begin(), open_.end(), kNearestOnTop);
  open_.pop_back();

  if (marks_.size() <= slots_.end() / 64) marks_.resize(slots_.end() / 64 + 1);  // after a pause
  // Whether a node has been visited is unpredictable, so this loop has no branch.
  const size_t begin = visited_.size();
  size_t end = begin;
  visited_.resize(begin + links.size());
  for (const VectorSlot slot : links) {
    uint64_t& word = marks_[slot / 64];
    visited_[end] = slot;
    end += ~word >> (slot % 64) & 1;
    word |= uint64_t{1} << (slot % 64);
  }
  visited_.resize(end);
  distance_count_ += end - begin;

  const size_t ahead_bytes = std::min(slots_.space().record_bytes(), kVectorPrefetchBytesMax);
  for (size_t i = begin; i < end; ++i) PrefetchLine(slots_.vector(visited_[i]));
  for (size_t i = begin; i < end; ++i) {
    if (i + 1 < end) PrefetchBytes(slots_.vector(visited_[i + 1]), ahead_bytes);
    const double distance = slots_.Distance(query, visited_[i]);
    if (distance < bound_ || distance <= goal_.reach || kept_.size() < goal_.width) {
      graph_.Prefetch(visited_[i]);
      Admit({distance, visited_[i]});
    }
  }
  return true;
}

uint64_t HnswBeam::TakeUnits() {
  return 4 + std::exchange(distance_count_, 0) * slots_.space().distance_units();
}

size_t HnswBeam::allocated_bytes() const {
  return (open_.capacity() + kept_.capacity() + reached_.capacity()) * sizeof(NearSlot) +
         marks_.capacity() * sizeof(uint64_t) + visited_.capacity() * sizeof(VectorSlot);
}

}  // namespace torc
