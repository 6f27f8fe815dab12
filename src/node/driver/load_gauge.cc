#include "node/driver/load_gauge.h"

#include <algorithm>
#include <cmath>
#include <utility>
#include <vector>

namespace torc::cluster {
namespace {

constexpr double kSummarySeconds = 3;
// A summary goes to all other nodes, so it changes less often in a large cluster.
constexpr int64_t kSummaryUsPerNode = 50'000;
// Samples miss work that goes with a partition, such as passing a command to its shard. So they are
// scaled up to the node's whole CPU time, but by no more than this: the rest is something else.
constexpr double kSampleScaleMax = 4;

// Returns `shown` unless `present` is at least `step` away from it.
template <typename Number>
Number Stepped(Number shown, double present, double step) {
  return std::abs(present - static_cast<double>(shown)) < step
             ? shown
             : static_cast<Number>(std::llround(present));
}

}  // namespace

void LoadGauge::Measure(MonoUs now) {
  SharedLoad& shared = context_->shared_state->load;
  const auto passed_us = static_cast<double>(now - std::exchange(measured_at_, now));
  const double cpu = std::clamp(static_cast<double>(shared.cpu_us.exchange(0)) / passed_us, 0.0,
                                static_cast<double>(context_->shards.size()));
  const double evictions =
      static_cast<double>(shared.costly_evictions.exchange(0)) * 1e6 / passed_us;
  cpu_ += (cpu - cpu_) / kSummarySeconds;
  evictions_per_s_ += (evictions - evictions_per_s_) / kSummarySeconds;
  detail_ = {.is_moving = context_->node->MovingCount() > 0,
             .other_cpu_us = static_cast<uint64_t>(cpu * 1e6)};
  Summarize(MeasurePartitions(passed_us), now);
}

uint64_t LoadGauge::MeasurePartitions(double passed_us) {
  std::vector<SharedLoad::Partition>& partitions = context_->shared_state->load.partitions;
  uint64_t data_bytes = 0;
  double sampled_us = 0;
  partition_cpu_.resize(partitions.size());
  bound_us_.resize(partitions.size());
  for (size_t i = 0; i < partitions.size(); ++i) {
    const uint64_t bytes = partitions[i].bytes;
    data_bytes += bytes;
    const double free_us =
        static_cast<double>(partitions[i].sampled_ns.exchange(0)) * 1e3 / passed_us;
    const double bound_us =
        static_cast<double>(partitions[i].bound_ns.exchange(0)) * 1e3 / passed_us;
    partition_cpu_[i] = (free_us + bound_us) / 1e6;
    sampled_us += free_us + bound_us;
    // What moving the lead would save: forwarding about doubles the work for this node's own clients.
    // A second has few samples, so that work is remembered for several.
    bound_us_[i] += (bound_us - bound_us_[i]) / 4;
    const double us_per_s = std::max(free_us - std::max(bound_us, bound_us_[i]), 0.0);
    if (us_per_s == 0 && (bytes == 0 || !context_->trackers[i].leading())) continue;
    detail_.partitions.push_back(
        {PartitionId(static_cast<uint16_t>(i)), static_cast<uint64_t>(us_per_s), bytes});
  }
  const double scale = std::min(
      static_cast<double>(detail_.other_cpu_us) / std::max(sampled_us, 1.0), kSampleScaleMax);
  for (double& cpu : partition_cpu_) cpu *= scale;
  for (LoadDetail::Partition& partition : detail_.partitions) {
    partition.cpu_us = static_cast<uint64_t>(static_cast<double>(partition.cpu_us) * scale);
    detail_.other_cpu_us -= std::min(detail_.other_cpu_us, partition.cpu_us);
  }
  return data_bytes;
}

void LoadGauge::Summarize(uint64_t data_bytes, MonoUs now) {
  const LiveSettings& settings = context_->settings;
  summary_.threads = static_cast<uint32_t>(context_->shards.size());
  summary_.balances = settings.cluster.balances;
  summary_.evicts = (settings.may_evict || settings.has_tier()) && settings.memory_limit_bytes != 0;
  summary_.limit_bytes =
      std::min<uint64_t>(settings.memory_limit_bytes != 0 ? settings.memory_limit_bytes
                                                          : settings.machine_memory_bytes,
                         ReportedLoad::kBytesMax);
  if (now < summarize_at_) return;
  summarize_at_ = now + kSummaryUsPerNode * std::ssize(context_->node->topology().nodes());
  summary_.is_moving = detail_.is_moving;
  const double percent = cpu_ * 100;
  summary_.cpu_percent = Stepped(summary_.cpu_percent, percent, std::max(2.0, percent / 25));
  summary_.evictions_per_s =
      Stepped(summary_.evictions_per_s, evictions_per_s_, std::max(1.0, evictions_per_s_ / 10));
  if (summary_.limit_bytes == 0) return;
  const double step_bytes = static_cast<double>(summary_.limit_bytes) / 200;
  const uint64_t allocated = context_->host->ReadMemory().allocated_bytes;
  const uint64_t tails = std::min<uint64_t>(allocated, context_->shared_state->log_memory_bytes);
  summary_.used_bytes =
      Stepped(summary_.used_bytes, static_cast<double>(allocated - tails), step_bytes);
  summary_.data_bytes = Stepped(summary_.data_bytes, static_cast<double>(data_bytes), step_bytes);
}

}  // namespace torc::cluster
