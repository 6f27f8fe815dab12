#pragma once

// ElementGraph: the HNSW graph of a vector set. It is derived from the elements and never saved.
//
// A graph cannot be copied in O(1), so a set and its undo images and clones share one. Only one of
// them, its *user*, reads or changes it; the others merely keep it alive, to take it over after an
// undo or to free it in slices. They may be on other threads.

#include <atomic>
#include <cstdint>
#include <utility>

#include "types/search/search.h"
#include "types/vector_set/vector_element.h"

namespace torc {

class ElementGraph {
 public:
  // Refers to no graph.
  ElementGraph() = default;
  ElementGraph(ElementGraph&& other) noexcept
      : shared_(std::exchange(other.shared_, nullptr)),
        is_user_(std::exchange(other.is_user_, false)) {}
  ~ElementGraph();
  // Another reference, which is not the user.
  ElementGraph Share() const;

  bool is_user() const { return is_user_; }
  // Becomes the user: of the shared graph if that has none, else of a new one.
  void Use(const VectorOptions& options);
  // Lets go, and if this was the last reference frees a slice; true if there is more.
  bool FreeSome();

  // --- For the user. A slot is where the graph has an element, to which it holds a reference.
  VectorIndex& index() const { return shared_->index; }
  VectorSlot Add(const VectorElement* element);
  // `element` has the same vector as the one in the slot, and inherits its links.
  void Exchange(VectorSlot slot, const VectorElement* element);
  const VectorElement* At(VectorSlot slot) const {
    return VectorElement::OfRecord(index().slots().vector(slot));
  }
  // `slot` may be any number.
  bool Has(VectorSlot slot, const VectorElement* element) const;

 private:
  struct Shared {
    explicit Shared(const VectorOptions& options) : index(options) {}
    uint32_t refs = 1;
    std::atomic<bool> has_user = true;
    VectorIndex index;
  };

  // Drops the reference unless it is the last; true if it is.
  bool KeepIfLast();

  Shared* shared_ = nullptr;
  bool is_user_ = false;
};

}  // namespace torc
