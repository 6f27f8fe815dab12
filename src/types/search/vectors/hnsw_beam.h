#pragma once

// HnswBeam: the best-first search of one level (algorithm 2 of the paper), a node at a time, so that
// its caller can pause. It walks through all nodes, but keeps only linked ones that pass the filter.
// A beam is reused from search to search, with its memory.

#include <cstdint>
#include <functional>
#include <limits>
#include <vector>

#include "types/search/vectors/hnsw_graph.h"
#include "types/search/vectors/vector_slots.h"

namespace torc {

struct NearSlot {
  double distance;
  VectorSlot slot;
};

class HnswBeam {
 public:
  struct Goal {
    uint32_t level = 0;
    size_t width = 1;                                                // ef: how many nodes are kept
    const std::function<bool(uint32_t document)>* filter = nullptr;  // outlives the search
    // All nodes within this distance are followed and listed in reached(), whatever the width.
    double reach = -std::numeric_limits<double>::infinity();
  };

  // Both outlive the beam.
  HnswBeam(const VectorSlots& slots, const HnswGraph& graph) : slots_(slots), graph_(graph) {}

  // Walks from the graph's entry through the levels above the goal's. It uses a narrow beam where
  // the paper walks greedily: churn removes the long links that a sparse graph had, and without
  // them a greedy walk often ends in the wrong cluster.
  NearSlot Descend(const char* query, Goal goal);
  void Begin(NearSlot start, const Goal& goal);
  // Follows the links of the nearest open node; false if the search is over.
  bool Step(const char* query);

  // In no order. The caller may reorder them once the search is over.
  std::vector<NearSlot>& kept() { return kept_; }
  const std::vector<NearSlot>& reached() const { return reached_; }
  size_t visited_count() const { return visited_.size(); }
  // The work done since the last call, in the units of Pace.
  uint64_t TakeUnits();
  size_t allocated_bytes() const;

 private:
  void Admit(NearSlot node);

  const VectorSlots& slots_;
  const HnswGraph& graph_;
  Goal goal_;
  double bound_ = 0;            // nodes beyond it are of no use
  std::vector<NearSlot> open_;  // a heap, the nearest on top
  std::vector<NearSlot> kept_;  // a heap, the farthest on top
  std::vector<NearSlot> reached_;
  std::vector<uint64_t> marks_;  // a bit for each slot, set for those in visited_
  std::vector<VectorSlot> visited_;
  uint64_t distance_count_ = 0;
};

}  // namespace torc
