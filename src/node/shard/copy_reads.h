#pragma once

// CopyReads: decides whether a copy on this node is fresh enough for a client's read. A copy is
// *current as of* a moment if it has every write acknowledged before that moment; the consensus
// thread checks that on request (copy_checks.h). A read that needs a later moment waits for a
// check, about one round trip. If the check gets no reply, the read goes to the leader. Without
// such reads there are no checks.

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <optional>
#include <vector>

#include "command/session/session.h"
#include "node/shared/replica_post.h"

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
    ReadLevel level;         // kSession, or eventual with an age
    int64_t current_us = 0;  // the copy is current as of this time
    int64_t came_us = 0;     // when the read was first routed
    int64_t now_us = 0;
  };

  // `sees_all`: each client sends all its commands over one connection (cluster-forward). Messages
  // go to `post`, which must outlive the object.
  CopyReads(size_t partition_count, bool sees_all, ReplicaPost* post)
      : sees_all_(sees_all), post_(post), copies_(partition_count) {}

  // The time as of which this shard's copy of the partition is current. Thread-safe.
  int64_t current_us(PartitionId partition) const { return copies_[partition.value()].current_us; }
  void SetCurrent(PartitionId partition, int64_t current_us);

  // Decides a read by one of this shard's clients, whichever shard has the copy. The session must
  // have a ClusterSession.
  Verdict Judge(Session& session, const Read& read);
  // Decides a read that needs the copy current as of `needed_us`, and may wait kLongPatienceUs.
  Verdict Await(const Read& read, int64_t needed_us);
  // Has waiting commands retried by this time at the latest.
  void RetryAt(int64_t at_us) { retry_at_us_ = std::min(retry_at_us_.value_or(at_us), at_us); }
  // Reads wait longer for a check where a round trip may take this long.
  void SetDistance(int64_t distance_us) { patience_us_ = kPatienceUs + 3 * distance_us; }
  void NoteNews() { has_news_ = true; }
  bool waiting() const { return retry_at_us_.has_value(); }
  // Whether waiting reads, on any shard, should be retried. Resets the flag.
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
  ReplicaPost* post_;
  std::vector<Copy> copies_;  // by partition
  std::optional<int64_t> retry_at_us_;
  int64_t patience_us_ = kPatienceUs;
  bool has_news_ = false;
};

}  // namespace torc::cluster
