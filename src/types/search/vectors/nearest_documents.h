#pragma once

// NearestDocuments: keeps the `count` nearest of the documents offered, each with its least
// distance. Offers are collected and cut down whenever they have doubled, so memory follows the
// offers and not the count.

#include <algorithm>
#include <cstdint>
#include <limits>
#include <utility>
#include <vector>

#include "base/pace.h"
#include "types/search/vectors/vector_index.h"

namespace torc {

class NearestDocuments {
 public:
  using Neighbour = VectorIndex::Neighbour;

  // `count` > 0. `pace` outlives it.
  NearestDocuments(uint64_t count, Pace& pace) : count_(count), pace_(pace) {}

  void Offer(uint32_t document, double distance) {
    if (distance > bound_) return;
    offers_.push_back({document, distance});
    if (offers_.size() >= kCutSizeMin && offers_.size() / 2 >= count_) Cut();
  }
  // Offers beyond it are of no use.
  double bound() const { return bound_; }
  // The nearest first; equal ones by document.
  std::vector<Neighbour> Take() {
    Cut();
    return std::move(offers_);
  }

 private:
  static constexpr size_t kCutSizeMin = 64;

  void Cut() {
    std::sort(offers_.begin(), offers_.end(), [&](const Neighbour& a, const Neighbour& b) {
      pace_.Step(1);
      return a.document != b.document ? a.document < b.document : a.distance < b.distance;
    });
    const auto is_same = [](const Neighbour& a, const Neighbour& b) {
      return a.document == b.document;
    };
    offers_.erase(std::unique(offers_.begin(), offers_.end(), is_same), offers_.end());
    std::sort(offers_.begin(), offers_.end(), [&](const Neighbour& a, const Neighbour& b) {
      pace_.Step(1);
      return a.distance != b.distance ? a.distance < b.distance : a.document < b.document;
    });
    if (offers_.size() < count_) return;
    offers_.resize(count_);
    bound_ = offers_.back().distance;
  }

  uint64_t count_;
  Pace& pace_;
  double bound_ = std::numeric_limits<double>::infinity();
  std::vector<Neighbour> offers_;
};

}  // namespace torc
