#pragma once

// LoadPlan: one round of moves that relieve overloaded nodes, made in a LoadModel.
//
// It is a greedy descent on the sum of squared loads, so the largest partition that fits moves
// first. A move must leave its target clearly less loaded than its source was; so no move undoes
// another, and a partition that is hotter than a node stays where it is.
//
// Leads move first, because that copies nothing. Copies move only as swaps between two nodes. That
// keeps each node's number of copies and the spread over zones, as placement.h has set them.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "cluster/placement/load_model.h"

namespace torc::cluster {

class LoadPlan {
 public:
  // The budget of a round. A quarter of all leads may move; copies are limited for each node.
  static constexpr size_t kLeadsPart = 4;
  static constexpr size_t kSwapsMax = 32;
  static constexpr uint64_t kSwapBytesMax = uint64_t{256} << 20;  // but for a node's first swap

  // A node's memory is balanced when its keys take more than this share of it, and this many times
  // the mean share.
  static constexpr double kFullMin = 0.5;
  static constexpr double kFullRatio = 1.15;
  // A thread is relieved when it is this many times as busy as the mean.
  static constexpr double kThreadRatio = 1.3;

  // What must stay as it is, of a partition.
  enum class Pinned : uint8_t { kNothing, kCopies, kAll };

  // `model` must outlive the plan. `pinned` is indexed by partition.
  LoadPlan(LoadModel* model, std::vector<Pinned> pinned);

  // These take leads from the nodes in `sources`, or from their busiest threads.
  void RelieveNodes(std::vector<size_t> sources);
  void RelieveThreads(const std::vector<size_t>& sources);
  // For a node with several hot partitions, none of which fits elsewhere: moves the lead of one all
  // the same, if its target can then give enough others away.
  void MakeRoom(size_t source);
  // These swap the node's hot, or large, partitions for others.
  void SwapHot(size_t source);
  void SwapLarge(size_t source);

  // The partitions whose lead alone has moved, and those of which a copy has.
  const std::vector<size_t>& leads() const { return leads_; }
  const std::vector<size_t>& copies() const { return copies_; }

 private:
  enum class Relief : bool { kNode, kThread };
  struct Move {
    size_t partition = 0;
    size_t to = 0;
    double gain = 0;
  };
  struct Spent {
    size_t swaps = 0;
    uint64_t bytes = 0;
  };

  // By how much the sum of squares falls if `to` leads the partition; 0 if it should not.
  double LeadGain(size_t partition, size_t to, Relief relief) const;
  // Nothing unless all moves from the node together would make a difference.
  std::optional<Move> BestLead(size_t from, Relief relief, double worth) const;
  // Makes the best move, if there is one and the budget allows.
  std::optional<Move> ShedLead(size_t from, Relief relief, double worth);
  void MoveLead(size_t partition, size_t to);

  bool MayGive(size_t partition, size_t from, size_t to) const;
  bool MaySwap(size_t from, size_t out, size_t to, size_t back) const;
  bool SwapHotWith(size_t from, size_t to);
  bool SwapLargeWith(size_t from, size_t to);
  void Swap(size_t from, size_t out, size_t to, size_t back);

  LoadModel* model_;
  std::vector<Pinned> pinned_;  // also what this plan has moved
  std::vector<Spent> spent_;    // by node
  std::vector<size_t> leads_;
  std::vector<size_t> copies_;
};

}  // namespace torc::cluster
