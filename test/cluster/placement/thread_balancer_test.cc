#include "cluster/placement/thread_balancer.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <functional>

#include "base/rng.h"

namespace torc::cluster {
namespace {

struct FourThreads {
  FourThreads() {
    for (size_t i = 0; i < 256; ++i) partitions.push_back({.thread = i % 4, .is_led = true});
  }
  // Returns the number of moves. Each measurement is off by up to a third.
  size_t Run(int seconds, const std::function<double(size_t partition, int second)>& cpu) {
    size_t count = 0;
    for (int second = 0; second < seconds; ++second) {
      std::vector<double> threads(4);
      for (size_t i = 0; i < partitions.size(); ++i) {
        partitions[i].cpu = cpu(i, second) * static_cast<double>(rng.Between(67, 133)) / 100;
        threads[partitions[i].thread] += cpu(i, second);
      }
      busiest = std::ranges::max(threads);
      const auto round = balancer.Look(partitions, 4, 0.2).value_or(ThreadBalancer::Round());
      for (const auto& [partition, to] : round.moves) partitions[partition.value()].thread = to;
      count += round.moves.size();
    }
    return count;
  }

  std::vector<ThreadBalancer::Partition> partitions;
  ThreadBalancer balancer;
  Rng rng{1};
  double busiest = 0;
};

TEST_CASE_FIXTURE(FourThreads,
                  "the load of one thread is spread, and then nothing moves for ten minutes") {
  const auto on_one = [](size_t i, int) { return i % 4 == 2 ? 1.0 / 64 : 0; };
  CHECK(Run(5, on_one) == 0);
  CHECK(Run(25, on_one) <= 50);
  CHECK(busiest <= 0.25 * 1.15);
  CHECK(Run(600, on_one) == 0);
}

TEST_CASE_FIXTURE(FourThreads,
                  "no partition changes threads for a small, a flipping or an indivisible load") {
  CHECK(Run(60, [](size_t i, int) { return i % 4 == 0 ? 0.1 / 64 : 0; }) == 0);
  CHECK(Run(60, [](size_t i, int second) {
          return (i + static_cast<size_t>(second)) % 2 == 0 ? 1.0 / 64 : 0;
        }) == 0);
  CHECK(Run(60, [](size_t i, int) { return i == 7 ? 0.9 : 0.001; }) == 0);
}

}  // namespace
}  // namespace torc::cluster
