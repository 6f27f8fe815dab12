#include "types/search/vectors/hnsw_linker.h"

#include <algorithm>

#include "base/prefetch.h"

namespace torc {

HnswLinker::HnswLinker(const VectorSlots& slots, HnswGraph& graph, uint32_t ef_construction)
    : slots_(slots),
      graph_(graph),
      width_(std::max(ef_construction, graph.links_max(1))),
      beam_(slots, graph),
      choice_(slots) {}

void HnswLinker::Begin(VectorSlot slot) {
  slot_ = slot;
  level_ = std::min(graph_.level(slot), graph_.level(graph_.entry()));
  start_ = beam_.Descend(slots_.vector(slot), {.level = level_, .width = width_});
  beam_.Begin(start_, {.level = level_, .width = width_});
  phase_ = Phase::kSearch;
}

uint64_t HnswLinker::Step() {
  if (phase_ == Phase::kSearch) return Search();
  if (phase_ == Phase::kLinkBack) return LinkBack();
  if (!choice_.done()) return choice_.Step();
  phase_ == Phase::kChoose ? FinishLevel() : FinishPruning();
  return graph_.links_max(0);
}

uint64_t HnswLinker::Search() {
  if (beam_.Step(slots_.vector(slot_))) return beam_.TakeUnits();
  std::vector<NearSlot>& found = beam_.kept();
  std::erase_if(found, [&](NearSlot node) { return node.slot == slot_; });
  if (!found.empty()) start_ = std::ranges::min(found, {}, &NearSlot::distance);
  choice_.Begin(found, {}, graph_.links_max(1));
  phase_ = Phase::kChoose;
  return 4 * found.size() + 1;
}

void HnswLinker::FinishLevel() {
  graph_.SetLinks(slot_, level_, choice_.chosen());
  for (const VectorSlot from : choice_.chosen()) back_links_.push_back({from, level_});
  phase_ = level_ == 0 ? Phase::kLinkBack : Phase::kSearch;
  if (level_ > 0) beam_.Begin(start_, {.level = --level_, .width = width_});
}

uint64_t HnswLinker::LinkBack() {
  if (back_links_.empty()) {
    phase_ = Phase::kDone;
    return 1;
  }
  const auto [from, level] = back_links_.back();
  const HnswGraph::Links links = graph_.links(from, level);
  const bool has_link = std::ranges::find(links, slot_) != links.end();
  if (has_link || links.size() < graph_.links_max(level)) {
    if (!has_link) graph_.AddLink(from, level, slot_);
    back_links_.pop_back();
    return 10;
  }
  const char* vector = slots_.vector(from);
  for (const VectorSlot slot : links) PrefetchLine(slots_.vector(slot));
  candidates_.assign(1, {slots_.Distance(vector, slot_), slot_});
  for (const VectorSlot slot : links) candidates_.push_back({slots_.Distance(vector, slot), slot});
  choice_.Begin(candidates_, {}, links.size());
  phase_ = Phase::kPrune;
  return candidates_.size() * slots_.space().distance_units();
}

void HnswLinker::FinishPruning() {
  graph_.SetLinks(back_links_.back().from, back_links_.back().level, choice_.chosen());
  back_links_.pop_back();
  phase_ = Phase::kLinkBack;
}

}  // namespace torc
