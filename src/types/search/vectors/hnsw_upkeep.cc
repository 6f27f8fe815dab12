#include "types/search/vectors/hnsw_upkeep.h"

#include <algorithm>

#include "base/check.h"

namespace torc {
namespace {

constexpr uint32_t kHnswLevelMax = 24;
constexpr uint64_t kLinkedPerDeadNode = 32;
constexpr size_t kRepairCandidatesMax = 256;

}  // namespace

HnswUpkeep::HnswUpkeep(VectorSlots& slots, HnswGraph& graph, uint32_t ef_construction)
    : slots_(slots), graph_(graph), linker_(slots, graph, ef_construction), choice_(slots) {}

void HnswUpkeep::Remove(VectorSlot slot) {
  const bool in_graph = slots_.IsLinked(slot) || (!linker_.done() && linker_.slot() == slot);
  in_graph ? slots_.Bury(slot) : slots_.Release(slot);
}

bool HnswUpkeep::IsSweepDue() const {
  if (sweep_ != Sweep::kNone) return true;
  if (slots_.dead_count() == 0) return false;
  return slots_.dead_count() * kLinkedPerDeadNode > slots_.linked_count() ||
         graph_.entry() == kNoVectorSlot || !slots_.IsLinked(graph_.entry());
}

bool HnswUpkeep::HasWork() const {
  return !linker_.done() || slots_.unlinked_count() > 0 || !graph_.orphans().empty() ||
         IsSweepDue();
}

void HnswUpkeep::Work(uint64_t units) {
  // Taking turns keeps a steady stream of insertions from starving the sweep, and the reverse.
  prefers_sweep_ = !prefers_sweep_;
  for (uint64_t done = 0; done < units && HasWork();) done += Step();
}

uint64_t HnswUpkeep::Step() {
  if (!linker_.done()) {
    const uint64_t units = linker_.Step();
    if (linker_.done()) FinishLinking();
    return units;
  }
  if (repair_.choosing) return RepairStep();
  if (!graph_.orphans().empty()) {
    const VectorSlot orphan = graph_.orphans().back();
    graph_.orphans().pop_back();
    return Adopt(orphan);
  }
  const bool sweeps = slots_.unlinked_count() == 0 || (prefers_sweep_ && IsSweepDue());
  return sweeps ? SweepStep() : BeginLinking();
}

uint64_t HnswUpkeep::BeginLinking() {
  const VectorSlot slot = slots_.unlinked(slots_.unlinked_count() - 1);
  uint32_t level = 0;
  while (level < kHnswLevelMax && rng_.Below(graph_.links_max(1)) == 0) ++level;
  graph_.Create(slot, level);
  if (graph_.entry() == kNoVectorSlot) graph_.set_entry(slot);
  linker_.Begin(slot);
  return 10;
}

void HnswUpkeep::FinishLinking() {
  const VectorSlot slot = linker_.slot();
  if (slots_.IsUnlinked(slot)) slots_.MarkLinked(slot);
  if (!slots_.IsLinked(slot)) return;
  // A node that has found no other must become the entry, or the next would not find it either.
  const bool is_alone = graph_.links(slot, 0).empty();
  if (is_alone ? !slots_.IsLinked(graph_.entry())
               : graph_.level(slot) > graph_.level(graph_.entry())) {
    graph_.set_entry(slot);
  }
  if (!is_alone && graph_.in_degree(slot) == 0) graph_.orphans().push_back(slot);
  ConsiderAsSuccessor(slot);
}

// One of the orphan's neighbours links to it, if need be in place of a node that has other links.
uint64_t HnswUpkeep::Adopt(VectorSlot orphan) {
  if (!slots_.IsLinked(orphan) || graph_.in_degree(orphan) > 0) return 1;
  const uint64_t units = 4 * graph_.links_max(0);
  kept_.clear();
  for (const VectorSlot slot : graph_.links(orphan, 0)) {
    if (!slots_.IsLinked(slot)) continue;
    if (graph_.links(slot, 0).size() < graph_.links_max(0)) {
      graph_.AddLink(slot, 0, orphan);
      return units;
    }
    kept_.push_back(slot);
  }
  if (kept_.empty()) linker_.Begin(orphan);
  for (const VectorSlot slot : kept_) {
    offered_.assign(graph_.links(slot, 0).begin(), graph_.links(slot, 0).end());
    const auto best_known = std::ranges::max_element(
        offered_, {}, [&](VectorSlot target) { return graph_.in_degree(target); });
    if (graph_.in_degree(*best_known) < 2) continue;
    *best_known = orphan;
    graph_.SetLinks(slot, 0, offered_);
    break;
  }
  return units;
}

void HnswUpkeep::ConsiderAsSuccessor(VectorSlot slot) {
  if (sweep_ != Sweep::kRepair || !slots_.IsLinked(slot)) return;
  if (successor_ == kNoVectorSlot || graph_.level(slot) > graph_.level(successor_))
    successor_ = slot;
}

uint64_t HnswUpkeep::SweepStep() {
  if (sweep_ == Sweep::kNone || cursor_ == slots_.end()) {
    NextPass();
    return 1;
  }
  if (sweep_ == Sweep::kRepair) return RepairStep();
  const VectorSlot slot = cursor_++;
  if (!slots_.IsDoomed(slot)) return 1;
  if (sweep_ == Sweep::kUnlink) {
    graph_.SetLinks(slot, 0, {});
    return 2 * graph_.links_max(0);
  }
  TORC_DCHECK(graph_.in_degree(slot) == 0, "nothing links to a released slot");
  graph_.Destroy(slot);
  slots_.Release(slot);
  return 10;
}

void HnswUpkeep::NextPass() {
  cursor_ = 0;
  if (sweep_ == Sweep::kNone) {
    slots_.BeginSweep();
    successor_ = kNoVectorSlot;
    sweep_ = Sweep::kRepair;
  } else if (sweep_ == Sweep::kRepair) {
    const VectorSlot entry = graph_.entry();
    if (entry == kNoVectorSlot || !slots_.IsLinked(entry)) graph_.set_entry(successor_);
    sweep_ = Sweep::kUnlink;
  } else {
    sweep_ = sweep_ == Sweep::kUnlink ? Sweep::kRelease : Sweep::kNone;
  }
}

uint64_t HnswUpkeep::RepairStep() {
  if (repair_.choosing) {
    if (!choice_.done()) return choice_.Step();
    graph_.SetLinks(cursor_, repair_.level++, choice_.chosen());
    repair_.choosing = false;
    return graph_.links_max(0);
  }
  if (slots_.IsLinked(cursor_) || slots_.IsDead(cursor_)) {
    if (repair_.level <= graph_.level(cursor_)) {
      return BeginRepair(graph_.links(cursor_, repair_.level));
    }
    ConsiderAsSuccessor(cursor_);
    if (repair_.needs_search && slots_.IsLinked(cursor_)) linker_.Begin(cursor_);
  }
  repair_ = {};
  ++cursor_;
  return 1;
}

uint64_t HnswUpkeep::BeginRepair(HnswGraph::Links links) {
  kept_.clear();
  offered_.clear();
  for (const VectorSlot slot : links) {
    if (!slots_.IsDoomed(slot)) {
      kept_.push_back(slot);
    } else if (offered_.size() < kRepairCandidatesMax) {
      for (const VectorSlot next : graph_.links(slot, repair_.level)) {
        if (next != cursor_ && slots_.IsLinked(next)) offered_.push_back(next);
      }
    }
  }
  if (kept_.size() == links.size()) {
    ++repair_.level;
    return 2 + links.size();
  }
  // With most of the neighbourhood gone, what is left of it says too little about the rest.
  if (2 * kept_.size() < links.size()) repair_.needs_search = true;
  std::ranges::sort(offered_);
  offered_.erase(std::unique(offered_.begin(), offered_.end()), offered_.end());
  candidates_.clear();
  for (const VectorSlot slot : offered_) {
    if (std::ranges::find(kept_, slot) != kept_.end()) continue;
    candidates_.push_back({slots_.Distance(slots_.vector(cursor_), slot), slot});
  }
  choice_.Begin(candidates_, kept_, graph_.links_max(repair_.level));
  repair_.choosing = true;
  return links.size() + offered_.size() * (4 + slots_.space().distance_units());
}

}  // namespace torc
