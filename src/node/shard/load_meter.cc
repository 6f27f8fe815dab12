#include "node/shard/load_meter.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "host/scheduling.h"
#include "store/workload/recent_reads.h"

namespace torc::cluster {
namespace {

constexpr int64_t kPublishCpuUs = 20'000;
constexpr int64_t kSamplesPerSecond = 1000;
// A long command may end on another thread, whose clock has nothing to do with this one's.
constexpr int64_t kSampleUsMax = 1'000'000;

}  // namespace

int64_t LoadMeter::CpuUs() const {
  return (state_->parts.cpu_us ? state_->parts.cpu_us() : ThreadCpuUs()) - spun_ns_ / 1000;
}

void LoadMeter::Sample() {
  if (runs_left_ == 1) {
    sample_began_us_ = CpuUs();
    return;
  }
  // A fixed stride could keep hitting the same few clients.
  runs_left_ = rng_.Between(2, 2 * stride_ - 2);
  ++sample_count_;
  const bool is_bound = std::exchange(is_bound_, false);
  const std::vector<PartitionId>& touched = state_->replies.touched().list();
  if (touched.empty()) return;
  const int64_t took_us = CpuUs() - sample_began_us_;
  if (took_us <= 0 || took_us > kSampleUsMax) return;
  const auto each_ns = static_cast<uint64_t>(took_us * 1000 * stride_) / touched.size();
  for (const PartitionId partition : touched) {
    SharedLoad::Partition& load = state_->shared().load.partitions[partition.value()];
    (is_bound ? load.bound_ns : load.sampled_ns).fetch_add(each_ns, std::memory_order_relaxed);
  }
}

void LoadMeter::Publish(MonoUs now) {
  publish_at_ = now + kPublishCpuUs;
  SharedLoad& shared = state_->shared().load;
  const int64_t cpu_us = CpuUs();
  const int64_t before_us = std::exchange(published_cpu_us_, std::max<int64_t>(cpu_us, 0));
  if (before_us >= 0) shared.cpu_us += published_cpu_us_ - before_us;
  // CONFIG RESETSTAT makes the counter smaller.
  const uint64_t evictions = state_->keyspace().stats().evicted_keys;
  const uint64_t costly =
      std::min(evictions - std::min(evictions, published_evictions_), costly_evictions_left_);
  shared.costly_evictions += costly;
  costly_evictions_left_ -= costly;
  published_evictions_ = evictions;
  if (now < second_at_) return;
  second_at_ = now + 1'000'000;
  stride_ = std::max(kStrideMin, stride_ * std::exchange(sample_count_, 0) / kSamplesPerSecond);
  costly_evictions_left_ = AvoidableMisses();
  Weigh();
}

uint64_t LoadMeter::AvoidableMisses() {
  Keyspace& keyspace = state_->keyspace();
  RecentReads& reads = keyspace.pools().workload().reads();
  const size_t node_count = state_->map().nodes.size();
  if (std::exchange(node_count_, node_count) != node_count) reads.RestartCurves();
  const uint64_t read_count = keyspace.stats().hits + keyspace.stats().misses;
  const uint64_t last_reads =
      read_count - std::min(read_count, std::exchange(read_count_, read_count));
  const CurveTally tally = reads.Tally();
  const auto gain_of_twice = [&] {
    const CurvePoint twice = PointOf(tally, kPresentScale + 1);
    return twice.hit_ratio - twice.error - PointOf(tally, kPresentScale).hit_ratio;
  };
  // A tier has no curve: all misses of evicted keys count.
  const double gain = keyspace.tier() != nullptr
                          ? tally.MissesBy(MissCause::kEvicted) / std::max(tally.reads, 1.0)
                          : gain_of_twice();
  return static_cast<uint64_t>(std::max(gain, 0.0) * static_cast<double>(last_reads));
}

void LoadMeter::Weigh() {
  const Keyspace& served = state_->keyspace();
  const Keyspace& copies = state_->copies();
  const size_t all = served.usage().data_bytes() + copies.usage().data_bytes();
  // A swap of equally large partitions shows only in the cluster map.
  const uint64_t map_count = state_->groups.map_count();
  if (all == weighed_bytes_ && map_count == weighed_map_count_) return;
  weighed_bytes_ = all;
  weighed_map_count_ = map_count;
  const std::vector<DbIndex> served_dbs = served.NonEmptyDatabases();
  const std::vector<DbIndex> copied_dbs = copies.NonEmptyDatabases();
  auto& partitions = state_->shared().load.partitions;
  for (size_t i = 0; i < partitions.size(); ++i) {
    const PartitionId partition(static_cast<uint16_t>(i));
    if (&state_->Of(partition) != state_) continue;
    size_t bytes = 0;
    for (const DbIndex db : served_dbs) bytes += served.TableOf(db, partition)->data_bytes();
    for (const DbIndex db : copied_dbs) bytes += copies.TableOf(db, partition)->data_bytes();
    partitions[i].bytes.store(bytes, std::memory_order_relaxed);
  }
}

}  // namespace torc::cluster
