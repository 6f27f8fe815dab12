#pragma once

// HnswUpkeep: everything that changes the graph, as short steps: linking new vectors, unlinking
// removed ones, and giving a link to nodes that have lost their last.
//
// A removed node stays as a waypoint until a sweep, which begins when one node in 32 is removed.
// The sweep visits every node and replaces its links to removed nodes by links to their neighbours,
// as FreshDiskANN does (Singh et al., 2021); then the slots are free. So a removal costs about as
// much as an insertion. (Refused: lists of incoming links, which double the graph's memory.)

#include <cstdint>
#include <vector>

#include "base/rng.h"
#include "types/search/vectors/hnsw_choice.h"
#include "types/search/vectors/hnsw_graph.h"
#include "types/search/vectors/hnsw_linker.h"

namespace torc {

class HnswUpkeep {
 public:
  // `slots` and `graph` outlive it.
  HnswUpkeep(VectorSlots& slots, HnswGraph& graph, uint32_t ef_construction);

  void Remove(VectorSlot slot);
  void set_ef_construction(uint32_t ef) { linker_.set_width(ef); }
  bool HasWork() const;
  // Does about so many units of Pace.
  void Work(uint64_t units);
  size_t allocated_bytes() const { return linker_.allocated_bytes(); }

 private:
  // Each is a pass over all slots. Doomed nodes lose their own links before any slot is released:
  // a link must not outlive its target.
  enum class Sweep : uint8_t { kNone, kRepair, kUnlink, kRelease };
  // Of the node that the sweep has reached.
  struct Repair {
    uint32_t level = 0;
    bool choosing = false;
    bool needs_search = false;
  };

  // Those that return a number return their work.
  uint64_t Step();
  uint64_t BeginLinking();
  void FinishLinking();
  uint64_t Adopt(VectorSlot orphan);
  bool IsSweepDue() const;
  uint64_t SweepStep();
  void NextPass();
  uint64_t RepairStep();
  uint64_t BeginRepair(HnswGraph::Links links);
  void ConsiderAsSuccessor(VectorSlot slot);

  VectorSlots& slots_;
  HnswGraph& graph_;
  HnswLinker linker_;
  Rng rng_{1};  // levels do not depend on the data, so they need not be secret
  bool prefers_sweep_ = false;

  Sweep sweep_ = Sweep::kNone;
  VectorSlot cursor_ = 0;
  VectorSlot successor_ = kNoVectorSlot;  // the highest node seen: the entry, if that is removed
  Repair repair_;
  HnswChoice choice_;
  std::vector<VectorSlot> kept_;
  std::vector<VectorSlot> offered_;
  std::vector<NearSlot> candidates_;
};

}  // namespace torc
