#pragma once

// ThreadBalancer: evens out the threads of one node, by moving partitions that it leads from one to
// another. Each node feeds its own once a second. It waits longer than the cluster's balancer
// (load_balancer.h) does, so leads move first.

#include <cstddef>
#include <optional>
#include <span>
#include <vector>

#include "base/ids.h"

namespace torc::cluster {

class ThreadBalancer {
 public:
  static constexpr int kUnevenSecondsMin = 8;
  static constexpr size_t kMovesMax = 32;  // in a round

  struct Partition {
    size_t thread = 0;
    bool is_led = false;
    double cpu = 0;  // in the last second; 1 is a whole core
  };
  struct Move {
    PartitionId partition;
    size_t to = 0;
  };
  struct Round {
    std::vector<Move> moves{};
    // The CPU use of the busiest thread, as it is and as predicted, and the mean.
    double before = 0;
    double after = 0;
    double mean = 0;
  };

  // `partitions` is indexed by partition. Threads that all use less than `cpu_min` are left alone.
  std::optional<Round> Look(std::span<const Partition> partitions, size_t thread_count,
                            double cpu_min);

 private:
  // Makes the moves in `threads`, which has each one's CPU use.
  std::vector<Move> Plan(std::span<const Partition> partitions, double fair,
                         std::vector<double>* threads) const;

  std::vector<double> cpu_;  // smoothed, by partition
  size_t busiest_ = 0;
  int uneven_s_ = 0;  // for so long that thread has been too busy
};

}  // namespace torc::cluster
