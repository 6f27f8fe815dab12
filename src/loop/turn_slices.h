#pragma once

// TurnSlices: keeps the turns of a cluster's node short. A write takes three times as long there as
// on a single server, and the shard has its copies to look after, too: a turn that serves all who are
// ready takes tens of milliseconds on a saturated machine. So it ends after a slice of time; who is
// left is the first in the next one, behind a few clients that have sent a single request.
//
// Pure: the time comes in.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "loop/command_batch.h"

namespace torc {

class TurnSlices {
 public:
  // Whether turns are to be sliced, by the shard's count of changes. Where nothing is written they
  // are as short as a single server's, and slices would only cost.
  bool Apply(uint64_t changes, int64_t now_ns) {
    constexpr int64_t kAfterWritesNs = 1'000'000'000;
    if (std::exchange(changes_, changes) != changes) until_ns_ = now_ns + kAfterWritesNs;
    return now_ns < until_ns_;
  }
  // The time is looked at between batches, so each is to take less than a slice.
  CommandBatch::Sizes sizes() const { return {ahead_count_ > 0 ? ahead_count_ : batch_count_, 64}; }
  void EndBatch(bool was_full, int64_t now_ns) {
    constexpr size_t kBatchCountMax = 64;
    const int64_t taken_ns = now_ns - std::exchange(batch_began_ns_, now_ns);
    if (std::exchange(ahead_count_, 0) > 0) return;
    if (taken_ns > kSliceNs) {
      batch_count_ = kBatchCountMin;
    } else if (was_full && taken_ns < kSliceNs / 3) {
      batch_count_ = std::min(2 * batch_count_, kBatchCountMax);
    }
  }

  // A turn begins to serve these.
  void Begin(std::vector<Connection*>* ready, int64_t now_ns) {
    constexpr ptrdiff_t kAheadMax = 4;  // the others come on, however many of these there are
    constexpr size_t kSingleBytesMax = 128;
    end_ns_ = now_ns + kSliceNs;
    batch_began_ns_ = now_ns;
    auto ahead = ready->begin();
    bool has_pipelines = false;
    for (auto at = ahead; at != ready->end() && ahead - ready->begin() < kAheadMax; ++at) {
      const size_t input_bytes = (*at)->input().size();
      has_pipelines |= input_bytes > kSingleBytesMax;
      if (input_bytes > 0 && input_bytes <= kSingleBytesMax) std::rotate(ahead++, at, at + 1);
    }
    // Replies leave at the end of a batch: theirs do not wait for a pipeline's.
    ahead_count_ = has_pipelines ? static_cast<size_t>(ahead - ready->begin()) : 0;
  }
  bool IsOver(int64_t now_ns) const { return now_ns >= end_ns_; }
  // Whether the turn ends here, with so many left. Of thousands, to put them back and to hear of their
  // sockets again would take longer than a slice: another one begins.
  bool Cuts(size_t unserved_count, int64_t now_ns) {
    constexpr size_t kLeftMax = 256;
    if (!IsOver(now_ns)) return false;
    end_ns_ = now_ns + kSliceNs;
    is_full_ = unserved_count <= kLeftMax;
    return is_full_ && unserved_count > 0;
  }
  // Clients have had their slice in this turn, and may want more.
  bool is_full() const { return is_full_; }

  // What has a slice behind the clients'. While they fill theirs, that is seldom, and one at a time.
  struct Background {
    bool moves;
    bool snapshots;
  };
  Background EndTurn() {
    constexpr int kTurnsPerMove = 8;
    constexpr int kTurnsPerSnapshot = 2;
    if (!std::exchange(is_full_, false)) return {true, true};
    full_turns_ = (full_turns_ + 1) % kTurnsPerMove;
    return {full_turns_ == 0, full_turns_ % kTurnsPerSnapshot == 1};
  }

 private:
  static constexpr int64_t kSliceNs = 200'000;
  static constexpr size_t kBatchCountMin = 16;

  uint64_t changes_ = 0;
  int64_t until_ns_ = INT64_MIN;
  size_t batch_count_ = kBatchCountMin;
  size_t ahead_count_ = 0;  // of the next batch, if it is for single requests alone
  int64_t batch_began_ns_ = 0;
  int64_t end_ns_ = 0;
  bool is_full_ = false;
  int full_turns_ = 0;
};

}  // namespace torc
