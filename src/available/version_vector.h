#pragma once

// VersionVector: how much of each writer's work on one item is known. Since an item always travels
// whole, to know a writer's write means to know its earlier ones as well.

#include <absl/container/inlined_vector.h>

#include <span>

#include "available/ids.h"

namespace torc::available {

class VersionVector {
 public:
  bool Covers(const Dot& dot) const;
  // Ok to call with what is covered.
  void Add(const Dot& dot);
  void ResetTo(const Dot& dot) {
    if (dots_.size() != 1) dots_.resize(1);
    dots_[0] = dot;
  }

  // One for each writer, in their order.
  std::span<const Dot> dots() const { return dots_; }
  bool empty() const { return dots_.empty(); }
  bool operator==(const VersionVector&) const = default;

 private:
  absl::InlinedVector<Dot, 1> dots_;  // most items have one writer
};

}  // namespace torc::available
