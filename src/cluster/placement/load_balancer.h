#pragma once

// LoadBalancer: decides when load is uneven enough to act on, and then plans a round of moves
// (load_plan.h). The leader of the topology group feeds it one measurement a second.
//
//   - Smoothing: each partition's CPU use passes two exponential moving averages, which lag by 3
//     seconds and damp a fast oscillation more than a single one would.
//   - Hysteresis: a node's excess over 112 % of the mean is summed up second by second, as in a
//     CUSUM chart, and must last 4 seconds or more. For 15 seconds after that 106 % is enough.
//     If the node's hottest partition is more than the mean, that takes the mean's place.
//   - An imbalance that has lasted for 75 seconds without a move is accepted until it grows by 3 %.
//     Otherwise noise would sooner or later tip a node that is close to a threshold.
//   - A partition that has moved is pinned for a while.
//   - Copies move for CPU only where leads have not helped for 10 seconds.
//
// All its state can be measured again, so a new leader starts with an empty one. The result lasts
// in the topology's placement.

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "cluster/ids.h"
#include "cluster/placement/load_model.h"

namespace torc::cluster {

// What was measured in one second; the arguments of LoadModel.
struct LoadSample {
  std::vector<LoadedNode> nodes{};
  std::vector<PartitionLoad> partitions{};
};

struct BalanceRound {
  enum class Cause : uint8_t { kNodeCpu, kThreadCpu, kMemory };

  PlacementTable table{};
  size_t lead_count = 0;
  size_t copy_count = 0;
  // The node that needed it most: its CPU use per thread, that of its busiest thread, or its share
  // of memory. `after` is a prediction.
  Cause cause{};
  NodeId node{};
  double before = 0;
  double after = 0;
  double mean = 0;
};

class LoadBalancer {
 public:
  static constexpr int64_t kLeadPinnedUs = 10'000'000;
  static constexpr int64_t kCopyPinnedUs = 60'000'000;

  struct Conditions {
    double cpu_min = 0;      // a node whose threads all use less is left alone
    bool is_settled = true;  // the last round's moves have ended
  };
  // `table` must name no owner that `sample` lacks. Returns the round to carry out, if any.
  std::optional<BalanceRound> Look(const PlacementTable& table, LoadSample sample,
                                   const Conditions& conditions, MonoUs now);
  // Whether it is still refining a balance, whatever the CPU use is.
  bool is_engaged(MonoUs now) const { return now < engaged_until_; }

 private:
  struct Average {
    double first = 0;
    double second = 0;  // the average of `first`
  };
  struct Pin {
    MonoUs lead_until{INT64_MIN};
    MonoUs copies_until{INT64_MIN};
  };
  // Sums up by how much a load exceeds a threshold.
  class Excess {
   public:
    // Adds a second at `load`, and returns whether relief is due.
    bool Add(double load, double fair, double ratio_max);
    // Something has moved, so nothing counts as accepted.
    void Reconsider();

   private:
    double sum_ = 0;
    double ratio_sum_ = 0;  // of the last `seconds_`
    int seconds_ = 0;
    std::optional<double> accepted_ratio_;
  };
  struct Watch {
    Average other_cpu;
    // Of the node, of its busiest thread, and of its memory.
    Excess node;
    Excess thread;
    Excess memory;
    int overloaded_s = 0;  // without a break
  };
  // The nodes that are due for relief.
  struct Due {
    std::vector<size_t> nodes;
    std::vector<size_t> threads;
    std::vector<size_t> memory;
  };

  void Smooth(LoadSample* sample, MonoUs now);
  Due Judge(const LoadModel& model, const Conditions& conditions, MonoUs now);
  std::optional<BalanceRound> Plan(const LoadModel& before, const Due& due, MonoUs now);

  std::vector<Average> cpu_;  // by partition
  std::vector<Pin> pins_;     // likewise
  std::map<NodeId, Watch> watches_;
  int sample_count_ = 0;
  MonoUs sampled_at_{INT64_MIN / 2};
  MonoUs engaged_until_{INT64_MIN};
};

}  // namespace torc::cluster
