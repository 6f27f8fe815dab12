#pragma once

// CopyReads: whether a copy on this node is new enough for a client's read. A copy is *current as of*
// a moment if it has every write that was acknowledged before it; the consensus thread finds that out
// when it is asked (copy_checks.h). A read that needs a later moment waits for it, about a round trip.
// If no answer comes the read is left to the primary. Nobody is asked while nobody reads so.

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <optional>
#include <vector>

#include "command/session.h"
#include "node/shard_link.h"

namespace torc::cluster {

class CopyReads {
 public:
  static constexpr int64_t kNoCopy = INT64_MIN;
  static constexpr int64_t kAgeUnknown = INT64_MIN / 2;
  static constexpr int64_t kPatienceUs = 200'000;
  static constexpr int64_t kLongPatienceUs = 3'000'000;  // it outlasts a failover
  enum class Verdict : uint8_t { kHere, kLater, kPrimary };
  struct Read {
    PartitionId partition;
    ReadLevel level;         // kSession, or kOne with an age
    int64_t current_us = 0;  // as of when the copy is current
    int64_t came_us = 0;     // when the read was first looked at
    int64_t now_us = 0;
  };

  // `sees_all`: a client does all over one connection (cluster-forward). Messages go to `out`, which
  // must outlive the object.
  CopyReads(size_t partition_count, bool sees_all, std::vector<ToConsensus>* out)
      : sees_all_(sees_all), out_(out), copies_(partition_count) {}

  // As of when the copy of one of this shard's partitions is current. Thread-safe.
  int64_t current_us(PartitionId partition) const { return copies_[partition.value()].current_us; }
  void SetCurrent(PartitionId partition, int64_t current_us);

  // For this shard's clients, whichever shard has the copy. The session has its ClusterSession.
  Verdict Judge(Session& session, const Read& read);
  // For a read that needs the copy current as of `needed_us`, and waits up to kLongPatienceUs.
  Verdict Await(const Read& read, int64_t needed_us);
  // Waiting commands are to be judged again by this time.
  void RetryAt(int64_t at_us) { retry_at_us_ = std::min(retry_at_us_.value_or(at_us), at_us); }
  void NoteNews() { has_news_ = true; }
  bool waiting() const { return retry_at_us_.has_value(); }
  // Whether waiting reads, on any shard, should be judged again. Resets the flag.
  bool TakeNews() { return std::exchange(has_news_, false); }
  void NoteTime(int64_t now_us);

 private:
  struct Copy {
    std::atomic<int64_t> current_us = kNoCopy;
    int64_t asked_us = kNoCopy;
    int64_t unanswered_since_us = kNoCopy;
  };
  void Ask(const Read& read, int64_t needed_us);

  bool sees_all_;
  std::vector<ToConsensus>* out_;
  std::vector<Copy> copies_;  // by partition
  std::optional<int64_t> retry_at_us_;
  bool has_news_ = false;
};

}  // namespace torc::cluster
