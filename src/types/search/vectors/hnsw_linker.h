#pragma once

// HnswLinker: links one node into the graph (algorithm 1 of the paper), in short steps between
// which vectors may be added, removed and searched for.
//
// It finds the node's own links on all levels before it makes any link to the node, so a search
// that arrives there can always go on.

#include <algorithm>
#include <cstdint>
#include <vector>

#include "types/search/vectors/hnsw_beam.h"
#include "types/search/vectors/hnsw_choice.h"
#include "types/search/vectors/hnsw_graph.h"

namespace torc {

class HnswLinker {
 public:
  // `slots` and `graph` outlive the linker.
  HnswLinker(const VectorSlots& slots, HnswGraph& graph, uint32_t ef_construction);

  // The graph has an entry. Links that the node has already are replaced.
  void Begin(VectorSlot slot);
  // Holds from the next level that is searched.
  void set_width(uint32_t ef) { width_ = std::max(ef, graph_.links_max(1)); }
  bool done() const { return phase_ == Phase::kDone; }
  // Returns its work, in the units of Pace.
  uint64_t Step();
  VectorSlot slot() const { return slot_; }
  size_t allocated_bytes() const { return beam_.allocated_bytes(); }

 private:
  enum class Phase : uint8_t { kSearch, kChoose, kLinkBack, kPrune, kDone };
  struct BackLink {
    VectorSlot from;
    uint32_t level;
  };

  uint64_t Search();
  void FinishLevel();
  uint64_t LinkBack();
  void FinishPruning();

  const VectorSlots& slots_;
  HnswGraph& graph_;
  size_t width_;
  HnswBeam beam_;
  HnswChoice choice_;
  Phase phase_ = Phase::kDone;
  VectorSlot slot_ = kNoVectorSlot;
  uint32_t level_ = 0;
  NearSlot start_{};                  // of the search on level_
  std::vector<BackLink> back_links_;  // still to be made, the last first
  std::vector<NearSlot> candidates_;
};

}  // namespace torc
