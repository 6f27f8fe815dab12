#include "types/vector_set/element_graph.h"

#include "base/share_count.h"

namespace torc {

ElementGraph::~ElementGraph() {
  if (KeepIfLast()) delete shared_;
}

ElementGraph ElementGraph::Share() const {
  ElementGraph other;
  other.shared_ = shared_;
  if (shared_ != nullptr) ShareCount::Add(shared_->refs);
  return other;
}

bool ElementGraph::KeepIfLast() {
  if (std::exchange(is_user_, false)) shared_->has_user = false;
  if (shared_ != nullptr && !ShareCount::Drop(shared_->refs)) shared_ = nullptr;
  return shared_ != nullptr;
}

void ElementGraph::Use(const VectorOptions& options) {
  if (shared_ == nullptr || shared_->has_user.exchange(true)) {
    if (KeepIfLast()) delete shared_;
    shared_ = new Shared(options);
  }
  is_user_ = true;
}

bool ElementGraph::FreeSome() {
  if (!KeepIfLast()) return false;
  if (shared_->index.FreeSome()) return true;
  delete std::exchange(shared_, nullptr);
  return false;
}

VectorSlot ElementGraph::Add(const VectorElement* element) {
  element->Retain();
  return index().Add(0, element->vector().record);
}

void ElementGraph::Exchange(VectorSlot slot, const VectorElement* element) {
  element->Retain();
  index().slots().Exchange(slot, element->record());
}

bool ElementGraph::Has(VectorSlot slot, const VectorElement* element) const {
  const VectorSlots& slots = index().slots();
  return slot < slots.end() && slots.IsLive(slot) && At(slot) == element;
}

}  // namespace torc
