#pragma once

// CopyComparer: anti-entropy for strong keys. The shard walks over the partitions that it leads, about
// once in cluster-compare-interval. For each stretch of keys it takes a digest and proposes a
// ComparedRange, so that all copies take theirs at the same index of the log; driver/copy_watch.h
// compares them. Keys that nobody has used since before their last comparison get one only each hour.

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <utility>

#include "node/reads/local_reads.h"
#include "node/shard/shard_state.h"
#include "node/wire/compared_range.h"

namespace torc::cluster {

class CopyComparer {
 public:
  // As UnitProposer::ProposeWithoutChange.
  using Propose = std::function<void(PartitionId partition, std::span<const std::string> effect)>;
  // `state` and `reads` must outlive it.
  CopyComparer(ShardState* state, const LocalReads* reads, Propose propose)
      : state_(state), reads_(reads), propose_(std::move(propose)) {}

  // Between turns. Takes about half a millisecond when a stretch is due.
  void Work(MonoUs now);
  MonoUs due() const;

 private:
  int64_t interval_us() const { return state_->parts.live->compare_interval_s * 1'000'000; }
  // Whether a client has read or written here since the last call, or may be reading a copy.
  bool TakeUse();
  bool Rests(MonoUs now);
  // Moves on to the next place that is to be compared. False at the end of a pass.
  bool FindPlace();
  // Nothing while its first rows are being read.
  std::optional<ComparedRange> NextRange();
  // Returns for how long the shard should rest.
  int64_t Compare(ComparedRange range);

  ShardState* state_;
  const LocalReads* reads_;
  Propose propose_;
  // Where the pass goes on.
  size_t partition_ = 0;
  DbIndex db_{};
  uint64_t position_ = 0;
  uint64_t pass_count_ = 0;
  bool is_in_pass_ = false;
  std::optional<MonoUs> pass_began_at_;
  MonoUs step_at_{INT64_MIN};
  uint64_t use_count_ = 0;
  MonoUs used_at_;  // at the latest
};

}  // namespace torc::cluster
