#pragma once

// HnswGraph: the links of a hierarchical navigable small world (Malkov and Yashunin, 2018).
//
// Every node is on level 0, with up to 2M links, and one in M of each level's nodes is on the next
// level too, with up to M. Links are directed. A node does not know who links to it, only how many
// do on level 0.
//
//     nodes_[slot]    | in_degree | level | upper | count | 2M slots |
//     uppers_[upper]  | upper (of the next level) | count | M slots |

#include <cstdint>
#include <span>
#include <vector>

#include "base/prefetch.h"
#include "types/search/vectors/paged_records.h"
#include "types/search/vectors/vector_slots.h"

namespace torc {

class HnswGraph {
 public:
  using Links = std::span<const VectorSlot>;

  explicit HnswGraph(uint32_t links);

  void Reserve(uint32_t slot_count) { nodes_.Reserve(slot_count); }
  // A node without links.
  void Create(VectorSlot slot, uint32_t level);
  // The node has no links on level 0, and nothing links to it.
  void Destroy(VectorSlot slot);
  // Forgets all nodes and frees a page; false if there is none.
  bool FreePage();

  // Valid until the next Reserve or Create.
  Links links(VectorSlot slot, uint32_t level) const {
    const uint32_t* list = ListOf(slot, level);
    return {list + 1, list[0]};
  }
  void Prefetch(VectorSlot slot) const { PrefetchBytes(node(slot), 128); }
  void SetLinks(VectorSlot slot, uint32_t level, Links targets);
  // The list has room.
  void AddLink(VectorSlot slot, uint32_t level, VectorSlot target);

  uint32_t links_max(uint32_t level) const { return level == 0 ? 2 * links_ : links_; }
  uint32_t level(VectorSlot slot) const { return node(slot)[kLevel]; }
  uint32_t in_degree(VectorSlot slot) const { return node(slot)[kInDegree]; }
  // Where searches begin; kNoVectorSlot in an empty graph.
  VectorSlot entry() const { return entry_; }
  void set_entry(VectorSlot slot) { entry_ = slot; }
  // Nodes that have lost their last incoming link on level 0, for the caller to take.
  std::vector<VectorSlot>& orphans() { return orphans_; }
  size_t allocated_bytes() const { return nodes_.allocated_bytes() + uppers_.allocated_bytes(); }

 private:
  enum NodeWord : uint8_t { kInDegree, kLevel, kUpper, kList };
  static constexpr uint32_t kNoUpper = UINT32_MAX;

  uint32_t* node(VectorSlot slot) const { return nodes_.At<uint32_t>(slot); }
  uint32_t* upper(uint32_t index) const { return uppers_.At<uint32_t>(index); }
  // The count, then the slots.
  uint32_t* ListOf(VectorSlot slot, uint32_t level) const {
    if (level == 0) return node(slot) + kList;
    uint32_t index = node(slot)[kUpper];
    while (--level > 0) index = upper(index)[0];
    return upper(index) + 1;
  }
  uint32_t NewUpper();

  uint32_t links_;
  PagedRecords nodes_;
  PagedRecords uppers_;
  uint32_t uppers_end_ = 0;
  uint32_t first_free_upper_ = kNoUpper;
  VectorSlot entry_ = kNoVectorSlot;
  std::vector<VectorSlot> orphans_;
};

}  // namespace torc
