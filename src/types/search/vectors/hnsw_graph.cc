#include "types/search/vectors/hnsw_graph.h"

#include <algorithm>
#include <utility>

#include "base/check.h"

namespace torc {

HnswGraph::HnswGraph(uint32_t links)
    : links_(std::max(links, 2u)),
      nodes_((kList + 1 + size_t{2} * links_) * sizeof(uint32_t)),
      uppers_((size_t{2} + links_) * sizeof(uint32_t)) {}

uint32_t HnswGraph::NewUpper() {
  if (first_free_upper_ != kNoUpper) {
    return std::exchange(first_free_upper_, upper(first_free_upper_)[0]);
  }
  uppers_.Reserve(size_t{uppers_end_} + 1);
  return uppers_end_++;
}

void HnswGraph::Create(VectorSlot slot, uint32_t level) {
  uint32_t chain = kNoUpper;
  for (uint32_t i = 0; i < level; ++i) {
    const uint32_t index = NewUpper();
    upper(index)[0] = std::exchange(chain, index);
    upper(index)[1] = 0;
  }
  uint32_t* words = node(slot);
  words[kInDegree] = 0;
  words[kLevel] = level;
  words[kUpper] = chain;
  words[kList] = 0;
}

void HnswGraph::Destroy(VectorSlot slot) {
  for (uint32_t index = node(slot)[kUpper]; index != kNoUpper;) {
    const uint32_t next = std::exchange(upper(index)[0], first_free_upper_);
    first_free_upper_ = std::exchange(index, next);
  }
}

bool HnswGraph::FreePage() {
  uppers_end_ = 0;
  first_free_upper_ = kNoUpper;
  entry_ = kNoVectorSlot;
  orphans_.clear();
  return nodes_.FreePage() || uppers_.FreePage();
}

void HnswGraph::SetLinks(VectorSlot slot, uint32_t level, Links targets) {
  TORC_DCHECK(targets.size() <= links_max(level), "links fit their list");
  if (level == 0) {
    for (const VectorSlot target : targets) ++node(target)[kInDegree];
    for (const VectorSlot target : links(slot, 0)) {
      TORC_DCHECK(in_degree(target) > 0, "each link is counted");
      if (--node(target)[kInDegree] == 0) orphans_.push_back(target);
    }
  }
  uint32_t* list = ListOf(slot, level);
  list[0] = static_cast<uint32_t>(targets.size());
  std::copy(targets.begin(), targets.end(), list + 1);
}

void HnswGraph::AddLink(VectorSlot slot, uint32_t level, VectorSlot target) {
  uint32_t* list = ListOf(slot, level);
  TORC_DCHECK(list[0] < links_max(level), "room for a link");
  list[++list[0]] = target;
  if (level == 0) ++node(target)[kInDegree];
}

}  // namespace torc
