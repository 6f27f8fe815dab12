#include "available/version_vector.h"

#include <algorithm>

namespace torc::available {

bool VersionVector::Covers(const Dot& dot) const {
  const auto at = std::ranges::lower_bound(dots_, dot.writer, {}, &Dot::writer);
  return at != dots_.end() && at->writer == dot.writer && at->count >= dot.count;
}

void VersionVector::Add(const Dot& dot) {
  if (dots_.empty()) return dots_.push_back(dot);
  const auto at = std::ranges::lower_bound(dots_, dot.writer, {}, &Dot::writer);
  if (at == dots_.end() || at->writer != dot.writer) {
    dots_.insert(at, dot);
  } else {
    at->count = std::max(at->count, dot.count);
  }
}

}  // namespace torc::available
