#pragma once

// An array, as Redis 8.8 has it: strings at indexes from 0 to 2^64 - 2, with gaps of any size, and
// the index at which the next insertion goes.
//
// The elements are the items of a B+-tree (ds/cow_tree.h), ordered by index:
//
//   | index, 8 bytes | length * 2 + 1 | up to 7 bytes |      a short value
//   | index, 8 bytes | pointer, which is even         | ──►  | owners | length | bytes |
//
// So gaps cost nothing, access is O(log n), the next element O(1), and counting a range O(log n).
// A copy shares all nodes and values. Considered and refused: pages of slots addressed by index.
// They halve the memory of dense arrays of short values, but need a second form for sparse pages,
// and a write during a snapshot would copy a whole page.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "base/memory.h"
#include "base/pace.h"
#include "ds/cow_tree.h"

namespace torc {

inline constexpr uint64_t kArrayIndexMax = UINT64_MAX - 1;

// Indexes from one to the other, both included; descending if `from` is the greater.
struct IndexRange {
  uint64_t from = 0;
  uint64_t to = kArrayIndexMax;

  uint64_t low() const { return std::min(from, to); }
  uint64_t high() const { return std::max(from, to); }
  bool descends() const { return from > to; }
};

class ArrayElement {
 public:
  uint64_t index() const { return index_; }
  // Valid as long as this very object, and until the array is written.
  std::string_view value() const;

  // What the tree asks of its items.
  using Item = ArrayElement;
  static uint64_t Weight(const ArrayElement& /*element*/) { return 1; }
  static void Retain(const ArrayElement& element);
  static void Release(const ArrayElement& element);

 private:
  friend class ArrayValue;
  struct Block;
  static ArrayElement Make(uint64_t index, std::string_view value);
  Block* block() const;  // null for a short value
  size_t block_bytes() const;

  uint64_t index_;
  char cell_[sizeof(uintptr_t)];
};

class ArrayValue {
 public:
  // O(1).
  ArrayValue Clone() const;

  uint64_t count() const { return elements_.weight(); }
  // The greatest index in use, plus one.
  uint64_t length() const;
  uint64_t CountIn(IndexRange range) const;
  size_t size_bytes() const;

  // The view is valid until the next write.
  std::optional<std::string_view> Get(uint64_t index) const;
  // The first index in use, in the range's direction.
  std::optional<uint64_t> FirstIn(IndexRange range) const;
  // Calls visit(const ArrayElement&) in the range's direction, as long as it returns true.
  template <class Visit>
  void ForEachIn(IndexRange range, Visit&& visit) const {
    Tree::Cursor at = Seek(range.descends() ? range.from + 1 : range.from);
    bool any = range.descends() ? elements_.Prev(at) : !at.at_end();
    while (any && at.item().index() >= range.low() && at.item().index() <= range.high() &&
           visit(at.item())) {
      any = range.descends() ? elements_.Prev(at) : elements_.Next(at);
    }
  }

  // Returns whether the index was free.
  bool Set(uint64_t index, std::string_view value);
  // Returns how many were removed.
  uint64_t Remove(IndexRange range, Pace& pace);

  // Whether insertions can go on in a ring of this size without disturbing the order of age.
  bool FitsRing(uint64_t size) const;
  // The newest elements, back to the first gap and at most `size`, from index 0 on and the oldest
  // first. The array must not be empty.
  ArrayValue Unrolled(uint64_t size, Pace& pace) const;

  // As TypeOps::relocate.
  bool Relocate(BlockMover& mover, uint64_t* place, size_t items_max);
  // As those of CowTree, and after them nothing else may be called.
  bool FreeSome(size_t budget) { return elements_.FreeSome(budget); }
  template <class Visit>
  bool DrainSome(size_t budget, Visit&& visit) {
    return elements_.DrainSome(budget, visit);
  }

  void CheckInvariants() const;

  // Where ARINSERT and ARRING write next; above kArrayIndexMax when the indexes are used up.
  uint64_t next_index = 0;

 private:
  using Tree = CowTree<ArrayElement>;
  // The first element at this index or behind it.
  Tree::Cursor Seek(uint64_t index) const;
  void Drop(const ArrayElement& element);

  Tree elements_;
  size_t block_bytes_ = 0;  // of all long values
};

}  // namespace torc
