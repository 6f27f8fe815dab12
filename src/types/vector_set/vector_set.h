#pragma once

// VectorSet: named vectors with attributes, and the search for the nearest of them.
//
//   tree, by name ──► VectorElement ◄── graph (element_graph.h)
//
// The content is the copy-on-write tree, so a copy is O(1) and a write beside copies is O(log N).
// The graph is derived state. A set that was loaded or copied has none, and one that an undo has
// brought back has that of its later self. Work reconciles it with the tree in slices: it removes
// what the tree lacks, adds what the graph lacks, and links. A search scans whatever is not linked
// yet, so it never misses an element on that account.
//
// Considered and refused: copy-on-write links, because one insertion changes dozens of nodes all over
// the graph; and saving the links, for which a snapshot would need just that.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/pace.h"
#include "ds/cow_tree.h"
#include "types/vector_set/element_graph.h"
#include "types/vector_set/vector_coding.h"
#include "types/vector_set/vector_element.h"

namespace torc {

class VectorSet {
 public:
  static constexpr uint32_t kEfMax = 1'000'000;
  struct Item {
    const VectorElement* element;
    uint64_t slot;  // valid only if the graph has the element there
  };
  struct ItemTraits {
    using Item = VectorSet::Item;
    static uint64_t Weight(const Item&) { return 1; }
    static void Retain(const Item& item) { item.element->Retain(); }
    static void Release(const Item& item) { item.element->Release(); }
    static const void* CountOf(const Item& item) { return item.element; }
  };
  using Tree = CowTree<ItemTraits>;

  explicit VectorSet(const VectorShape& shape) : coding_(shape) {}
  // O(1). A copy for another key builds its own graph; an image can take over this set's.
  enum class CopyKind : uint8_t { kIndependent, kImage };
  VectorSet(const VectorSet& other, CopyKind kind);

  const VectorCoding& coding() const { return coding_; }
  const VectorShape& shape() const { return coding_.shape(); }
  const Tree& tree() const { return tree_; }
  uint64_t size() const { return tree_.weight(); }
  uint64_t attributes_count() const { return attributes_count_; }
  // Of the elements alone.
  size_t element_bytes() const { return element_bytes_; }
  // With the graph as it is once it is built, so that only writes change the figure.
  size_t allocated_bytes() const;
  // How many vectors were ever stored.
  uint64_t stored_count() const { return stored_count_; }
  void set_stored_count(uint64_t count) { stored_count_ = count; }
  // How many candidates are weighed for the links of an element.
  uint32_t build_ef() const { return build_ef_; }
  void set_build_ef(uint32_t ef) { build_ef_ = ef; }

  // Elements stay valid until the next write. Null if there is none of this name.
  const VectorElement* Find(std::string_view name) const;
  // The first element whose name is not less.
  Tree::Cursor LowerBound(std::string_view name) const;

  // True if the element is new. Without `attributes` it keeps those that it has.
  bool Put(std::string_view name, const CodedVector& vector,
           std::optional<std::string_view> attributes);
  // These two return false if there is no such element.
  bool SetAttributes(std::string_view name, std::string_view attributes);
  bool Remove(std::string_view name);

  // Whether the graph is behind the tree.
  bool HasWork() const;
  // Some 100 microseconds of catching up; true if there is more. Not while a search has yielded.
  bool Work();
  // Works for about as long as a search takes to scan the elements that are not linked.
  void CatchUp(Pace& pace);

  struct Query {
    const char* record;
    uint64_t count;  // > 0
    uint32_t ef = 100;
    bool is_exact = false;
    std::function<bool(const VectorElement&)> filter = {};  // empty: all pass
  };
  struct Match {
    const VectorElement* element;
    double distance;
  };
  // The nearest first. Fewer than the count only if no more pass the filter.
  std::vector<Match> Nearest(const Query& query, Pace& pace) const;
  // An element's links on each of its levels, the highest first; nothing if it is not linked yet.
  std::vector<std::vector<Match>> LinksOf(std::string_view name) const;
  uint32_t top_level() const;

  // For a clone that is saved or freed in slices. After either, only they and the destructor may be
  // called. Both return whether there is more.
  bool DrainSome(size_t count, const std::function<void(const VectorElement&)>& visit);
  bool FreeSome(size_t count);

 private:
  // How far the graph is reconciled with the tree.
  enum class Phase : uint8_t { kRemoveStrays, kAddMissing, kComplete };

  bool IsAt(const Tree::Cursor& at, std::string_view name) const {
    return !at.at_end() && at.item().element->name() == name;
  }
  bool IsInGraph(const Item& item) const {
    return graph_.is_user() && graph_.Has(static_cast<VectorSlot>(item.slot), item.element);
  }
  void CountIn(const VectorElement& element);
  // Takes an item that has left the tree out of the counts and the graph, and releases it.
  void Discard(const Item& item);
  void RemoveStrays();
  void AddMissing();
  std::vector<Match> Scan(const Query& query, Pace& pace) const;

  VectorCoding coding_;
  Tree tree_;
  size_t element_bytes_ = 0;
  uint64_t attributes_count_ = 0;
  uint64_t stored_count_ = 0;
  uint32_t build_ef_ = 200;

  ElementGraph graph_;
  Phase phase_ = Phase::kRemoveStrays;
  VectorSlot next_slot_ = 0;  // of kRemoveStrays
  std::string next_name_;     // of kAddMissing
};

}  // namespace torc
