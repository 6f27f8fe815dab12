#pragma once

// SharedVector<T>: a sequence that is copied in O(1). It is a B+-tree of Shared nodes; a write to one
// of two copies first copies the nodes on the way to the item. Access by index, insertion and removal
// are O(log n).
//
// Unlike a CowTree it holds any copyable type, gives items out for writing, and takes little room for
// few items: most streams have one group, and most groups a few consumers. Nodes are removed when
// they are empty and never merged.

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <utility>
#include <vector>

#include "types/stream/stream_shared.h"

namespace torc {

template <class T>
class SharedVector {
 public:
  // For range-based loops.
  struct Iterator {
    const SharedVector* of;
    size_t index;
    const T& operator*() const { return (*of)[index]; }
    void operator++() { ++index; }
    bool operator==(const Iterator&) const = default;
  };
  Iterator begin() const { return {this, 0}; }
  Iterator end() const { return {this, size()}; }

  size_t size() const { return root_.count; }
  bool empty() const { return size() == 0; }
  // An estimate of the memory of the nodes, those shared with copies included.
  size_t size_bytes() const {
    const size_t leaves = (size() + kSlotsMax - 1) / kSlotsMax;
    return size() * sizeof(T) + leaves * (Shared<Node>::kBytes + sizeof(Subtree));
  }

  // The reference lives until this vector is next written.
  const T& operator[](size_t index) const {
    const Node* node = &*root_.node;
    while (!node->is_leaf()) node = &*node->children[ChildAt(*node, &index)].node;
    return node->items[index];
  }
  const T& back() const { return (*this)[size() - 1]; }
  // The index of the first item for which before(item) is false, or size(). All items for which it
  // is true must come before all others.
  template <class Before>
  size_t PartitionPoint(const Before& before) const {
    if (empty()) return 0;
    size_t index = 0;
    const Node* node = &*root_.node;
    while (!node->is_leaf()) {
      const auto child =
          std::partition_point(node->children.begin(), node->children.end() - 1,
                               [&](const Subtree& tree) { return before(LastOf(tree)); });
      for (auto passed = node->children.begin(); passed != child; ++passed) index += passed->count;
      node = &*child->node;
    }
    const auto item = std::partition_point(node->items.begin(), node->items.end(), before);
    return index + static_cast<size_t>(item - node->items.begin());
  }

  // The item, which no copy of this vector shares; until the next Insert, Erase or copy.
  T& Write(size_t index) {
    Node* node = &root_.node.Write();
    while (!node->is_leaf()) node = &node->children[ChildAt(*node, &index)].node.Write();
    return node->items[index];
  }
  // `index` is at most size().
  void Insert(size_t index, T item) {
    if (empty()) root_.node = Shared<Node>::Make();
    Subtree right = InsertInto(&root_, index, std::move(item), index == size());
    if (right.count == 0) return;
    Subtree top{size() + right.count, Shared<Node>::Make()};
    top.node.Write().children = {std::move(root_), std::move(right)};
    root_ = std::move(top);
  }
  void PushBack(T item) { Insert(size(), std::move(item)); }
  void Erase(size_t index) {
    EraseFrom(&root_, index);
    if (empty()) root_ = {};
    while (!empty() && root_.node->children.size() == 1) root_ = Subtree(root_.node->children[0]);
  }
  void PopBack() { Erase(size() - 1); }
  // For freeing from the end without copying: removes the items at the end that copies share, a
  // subtree at a time, and returns the last one that is left; null if none is.
  T* DropSharedTail() {
    T* const last = DropSharedTailOf(&root_);
    if (last == nullptr) root_ = {};
    return last;
  }

 private:
  static constexpr size_t kSlotsMax = 32;
  struct Node;
  struct Subtree {
    size_t count = 0;  // of all its items
    Shared<Node> node{};
  };
  // A leaf has items only, a branch children only.
  struct Node {
    std::vector<T> items{};
    std::vector<Subtree> children{};
    bool is_leaf() const { return children.empty(); }
  };

  // The child with the item `*index`, or the last child; `*index` counts within that child then.
  static size_t ChildAt(const Node& branch, size_t* index) {
    size_t child = 0;
    while (child + 1 < branch.children.size() && *index >= branch.children[child].count) {
      *index -= branch.children[child++].count;
    }
    return child;
  }
  static const T& LastOf(const Subtree& tree) {
    const Node* node = &*tree.node;
    while (!node->is_leaf()) node = &*node->children.back().node;
    return node->items.back();
  }
  template <class Slot>
  static auto SlotAt(std::vector<Slot>& slots, size_t index) {
    return slots.begin() + static_cast<ptrdiff_t>(index);
  }
  // Removes and returns the slots from `first` on.
  template <class Slot>
  static std::vector<Slot> CutOff(std::vector<Slot>& slots, size_t first) {
    if (slots.empty()) return {};
    std::vector<Slot> rest(std::make_move_iterator(SlotAt(slots, first)),
                           std::make_move_iterator(slots.end()));
    slots.erase(SlotAt(slots, first), slots.end());
    slots.shrink_to_fit();
    return rest;
  }

  // Returns the new right neighbour if the tree's root was split. Appending leaves full nodes behind.
  static Subtree InsertInto(Subtree* tree, size_t index, T item, bool appends) {
    Node& node = tree->node.Write();
    ++tree->count;
    if (node.is_leaf()) {
      node.items.insert(SlotAt(node.items, index), std::move(item));
    } else {
      const size_t child = ChildAt(node, &index);
      Subtree split = InsertInto(&node.children[child], index, std::move(item), appends);
      if (split.count > 0) node.children.insert(SlotAt(node.children, child + 1), std::move(split));
    }
    if (node.items.size() + node.children.size() <= kSlotsMax) return {};
    const size_t kept = appends ? kSlotsMax : kSlotsMax / 2;
    Node right{CutOff(node.items, kept), CutOff(node.children, kept)};
    size_t count = right.items.size();
    for (const Subtree& child : right.children) count += child.count;
    tree->count -= count;
    return {count, Shared<Node>::Make(std::move(right))};
  }
  static void EraseFrom(Subtree* tree, size_t index) {
    Node& node = tree->node.Write();
    --tree->count;
    if (node.is_leaf()) {
      node.items.erase(SlotAt(node.items, index));
      return;
    }
    const size_t child = ChildAt(node, &index);
    EraseFrom(&node.children[child], index);
    if (node.children[child].count == 0) node.children.erase(SlotAt(node.children, child));
  }
  static T* DropSharedTailOf(Subtree* tree) {
    if (!tree->node.is_own()) return nullptr;
    Node& node = tree->node.Write();
    if (node.is_leaf()) return &node.items.back();
    for (; !node.is_leaf(); node.children.pop_back()) {
      Subtree& child = node.children.back();
      tree->count -= child.count;
      if (T* const last = DropSharedTailOf(&child)) {
        tree->count += child.count;
        return last;
      }
    }
    return nullptr;
  }

  Subtree root_;
};

}  // namespace torc
