#include "cluster/placement/thread_balancer.h"

#include <algorithm>
#include <numeric>
#include <utility>

#include "cluster/placement/load_plan.h"

namespace torc::cluster {
namespace {

constexpr double kThreadSampleWeight = 0.25;
// A round ends when the busiest thread is within this multiple of its fair share.
constexpr double kEvenThreadsRatio = 1.05;
// A move leaves its target at no more than this share of its source's load, so none undoes another.
constexpr double kMoveMargin = 0.95;
// The least share of its source's load that a move must take off.
constexpr double kMoveWorth = 0.002;

size_t PlaceOfBusiest(const std::vector<double>& threads) {
  return static_cast<size_t>(std::ranges::max_element(threads) - threads.begin());
}

}  // namespace

std::optional<ThreadBalancer::Round> ThreadBalancer::Look(std::span<const Partition> partitions,
                                                          size_t thread_count, double cpu_min) {
  cpu_.resize(partitions.size());
  std::vector<double> threads(thread_count);
  for (size_t i = 0; i < partitions.size(); ++i) {
    cpu_[i] =
        partitions[i].is_led ? cpu_[i] + (partitions[i].cpu - cpu_[i]) * kThreadSampleWeight : 0;
    threads[partitions[i].thread] += cpu_[i];
  }
  Round round{.before = std::ranges::max(threads),
              .mean = std::accumulate(threads.begin(), threads.end(), 0.0) /
                      static_cast<double>(thread_count)};
  // No move divides a partition.
  const double fair = std::max(round.mean, std::ranges::max(cpu_));
  const double busy_max = std::max(cpu_min, LoadPlan::kThreadRatio * fair);
  if (threads[busiest_] <= busy_max) {
    busiest_ = PlaceOfBusiest(threads);
    uneven_s_ = 0;
    return std::nullopt;
  }
  if (++uneven_s_ < kUnevenSecondsMin) return std::nullopt;
  round.moves = Plan(partitions, fair, &threads);
  round.after = std::ranges::max(threads);
  // A round that has used up its budget is soon followed by the next.
  uneven_s_ = round.moves.size() == kMovesMax ? kUnevenSecondsMin - 3 : 0;
  return round.moves.empty() ? std::nullopt : std::optional(std::move(round));
}

// A greedy descent on the sum of squared loads.
std::vector<ThreadBalancer::Move> ThreadBalancer::Plan(std::span<const Partition> partitions,
                                                       double fair,
                                                       std::vector<double>* threads) const {
  std::vector<Move> moves;
  std::vector<double> movable = cpu_;
  while (moves.size() < kMovesMax) {
    const size_t from = PlaceOfBusiest(*threads);
    double& source = (*threads)[from];
    const auto target = std::ranges::min_element(*threads);
    size_t best = 0;
    double best_gain = 0;
    for (size_t i = 0; i < partitions.size(); ++i) {
      const double cpu = movable[i];
      const bool helps = partitions[i].thread == from && cpu >= kMoveWorth * source &&
                         *target + cpu <= kMoveMargin * source;
      const double gain = helps ? cpu * (source - *target - cpu) : 0;
      if (gain > best_gain) best = i;
      best_gain = std::max(best_gain, gain);
    }
    if (source <= kEvenThreadsRatio * fair || best_gain == 0) break;
    source -= movable[best];
    *target += std::exchange(movable[best], 0);
    moves.push_back(
        {PartitionId(static_cast<uint16_t>(best)), static_cast<size_t>(target - threads->begin())});
  }
  return moves;
}

}  // namespace torc::cluster
