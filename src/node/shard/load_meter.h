#pragma once

// LoadMeter: a shard's side of balancing by load. It publishes the CPU time of its thread, samples
// which partitions that is spent on, and weighs its partitions.
//
// A sample is the CPU time from the end of one run (the commands of one client in one turn) to the
// end of the next, so it includes parsing and system calls. It is divided among the partitions that
// the second run has touched. At most one run in 16 is sampled, and about 1,000 a second; the others
// cost a decrement and a branch.

#include <cstddef>
#include <cstdint>

#include "base/rng.h"
#include "node/shard/shard_state.h"

namespace torc::cluster {

class LoadMeter {
 public:
  // `state` must outlive it.
  explicit LoadMeter(const ShardState* state) : state_(state) {}

  // Call it before the touched partitions are cleared.
  void EndRun() {
    if (--runs_left_ <= 1) [[unlikely]]
      Sample();
  }
  // Before EndRun: the run is of a client of this node's standalone port. If the partition's lead moved
  // away, the node would forward its commands, which costs no less.
  void NoteBound() { is_bound_ = runs_left_ == 1; }
  // The thread has polled for requests in vain for so long, which is no load.
  void NoteSpin(int64_t duration_ns) { spun_ns_ += duration_ns; }
  // Call it between turns, on the shard's own thread.
  void Look(MonoUs now) {
    if (now >= publish_at_) Publish(now);
  }

 private:
  static constexpr int64_t kStrideMin = 16;

  int64_t CpuUs() const;
  void Sample();
  void Publish(MonoUs now);
  void Weigh();
  // Of the last second's misses, how many twice the memory would have avoided at least.
  uint64_t AvoidableMisses();

  const ShardState* state_;
  Rng rng_{1};
  int64_t runs_left_ = kStrideMin;  // 1: a sample is being taken
  int64_t stride_ = kStrideMin;     // the mean number of runs for each sample
  int64_t sample_count_ = 0;        // in this second
  int64_t sample_began_us_ = 0;
  bool is_bound_ = false;  // the run that is being sampled
  int64_t spun_ns_ = 0;
  MonoUs publish_at_{INT64_MIN};
  MonoUs second_at_{INT64_MIN};
  // As last published.
  int64_t published_cpu_us_ = -1;  // -1: not yet
  uint64_t published_evictions_ = 0;
  uint64_t costly_evictions_left_ = 0;  // in this second
  uint64_t read_count_ = 0;
  size_t node_count_ = 0;
  size_t weighed_bytes_ = 0;
  uint64_t weighed_map_count_ = 0;
};

}  // namespace torc::cluster
