#include "cluster/health/scale_advisor.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "cluster/topology/topology_state.h"

namespace torc::cluster {
namespace {

// Fewer nodes have no majority after losing one.
constexpr size_t kQuorumNodesMin = 3;
constexpr double kShrinkShare = 0.75;
// Moves and failures cause load of their own, so such time counts for a part only.
constexpr int64_t kUnsettledPart = 4;
// A process that was suspended has seen nothing meanwhile.
constexpr int64_t kAdviceGapUs = 2'000'000;

size_t NodesFor(double amount, double per_node) {
  constexpr auto kMost = static_cast<double>(TopologyState::kNodesMax);
  return per_node <= 0 ? 0 : static_cast<size_t>(std::min(std::ceil(amount / per_node), kMost));
}

}  // namespace

ScaleAdvisor::Target ScaleAdvisor::Need(const Seen& seen, const ScaleOptions& options,
                                        double share) {
  Target need{std::max(seen.copies, kQuorumNodesMin), Reason::kCopies};
  if (seen.loads.empty()) return need;
  const auto sum = [&](auto ReportedLoad::*field) {
    double all = 0;
    for (const ReportedLoad& load : seen.loads) all += static_cast<double>(load.*field);
    return all;
  };
  const auto raise = [&](size_t node_count, Reason reason) {
    if (node_count > need.node_count) need = {node_count, reason};
  };
  // A node that is added is taken to be like the average one.
  const double part = share / static_cast<double>(seen.loads.size());
  const double cpu = sum(&ReportedLoad::threads) * part * static_cast<double>(options.cpu_percent);
  raise(NodesFor(sum(&ReportedLoad::cpu_percent), cpu) + 1, Reason::kCpu);

  const double bytes =
      sum(&ReportedLoad::limit_bytes) * part * static_cast<double>(options.memory_percent) / 100;
  size_t for_memory = NodesFor(sum(&ReportedLoad::used_bytes), bytes);
  // With no more nodes than copies, those of a lost node are not rebuilt and need no room.
  if (for_memory > seen.copies) ++for_memory;
  // A cache fills whatever it has: that is a reason to keep nodes, but not to add any.
  if (std::ranges::all_of(seen.loads, &ReportedLoad::evicts))
    for_memory = std::min(for_memory, seen.node_count);
  raise(for_memory, Reason::kMemory);

  const double evictions =
      sum(&ReportedLoad::evictions_per_s) / static_cast<double>(seen.loads.size());
  if (options.evictions_per_s > 0 && evictions > static_cast<double>(options.evictions_per_s))
    raise(seen.node_count + 1, Reason::kEvictions);
  return need;
}

void ScaleAdvisor::Look(const Seen& seen, const ScaleOptions& options, MonoUs now) {
  const int64_t passed_us = std::min(now - std::exchange(looked_at_, now), kAdviceGapUs);
  const size_t before = std::exchange(node_count_, seen.node_count);
  if (before != seen.node_count) short_us_ = spare_us_ = 0;
  // A failure takes back a scale-down that has not begun.
  const bool keeps_all = seen.node_count > before || seen.phase == Phase::kDegraded;
  if (keeps_all && target_.node_count < seen.node_count)
    target_ = {seen.node_count, Reason::kPresent};
  LookUp(seen, options, passed_us);
  LookDown(seen, options, passed_us);
}

void ScaleAdvisor::LookUp(const Seen& seen, const ScaleOptions& options, int64_t passed_us) {
  const Target need = Need(seen, options, 1);
  if (need.node_count <= target_.node_count) {
    short_us_ = 0;
    return;
  }
  if (short_us_ == 0 || need.node_count <= least_need_.node_count) least_need_ = need;
  short_us_ += seen.phase == Phase::kSettled ? passed_us : passed_us / kUnsettledPart;
  if (short_us_ < options.up_after_s * 1'000'000) return;
  target_ = least_need_;
  short_us_ = 0;
}

void ScaleAdvisor::LookDown(const Seen& seen, const ScaleOptions& options, int64_t passed_us) {
  const Target need = Need(seen, options, kShrinkShare);
  if (seen.phase == Phase::kSettled && target_.node_count < seen.node_count) {
    // Nobody has acted on the last target: it holds for as long as its reason does.
    if (need.node_count >= seen.node_count) target_ = {seen.node_count, need.reason};
    return;
  }
  // Nodes that were wanted and have not come need no margin to be given up.
  const bool is_unmet = target_.node_count > seen.node_count;
  const Target enough = is_unmet ? Need(seen, options, 1) : need;
  if (enough.node_count >= target_.node_count || seen.phase == Phase::kDegraded) {
    spare_us_ = 0;
    return;
  }
  if (seen.phase == Phase::kSettled) spare_us_ += passed_us;
  if (spare_us_ < options.down_after_s * 1'000'000) return;
  target_ = {is_unmet ? std::max(enough.node_count, seen.node_count) : seen.node_count - 1,
             enough.reason};
  spare_us_ = 0;
}

}  // namespace torc::cluster
