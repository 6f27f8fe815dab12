#pragma once

// CopyReads: decides whether a copy on this node is fresh enough for a client's read. A copy is
// *current as of* a moment if it has every write acknowledged before that moment; the consensus
// thread checks that on request (copy_checks.h). A read that needs a later moment waits for a
// check, about one round trip. If the check gets no reply, the read goes to the leader. Without
// such reads there are no checks.

#include <atomic>
#include <cstdint>
#include <vector>

#include "command/session/session.h"
#include "node/shard/ended_waits.h"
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

  // `sees_all`: each client sends all its commands over one connection (cluster-forward). `post`
  // and `ended_waits` must outlive the object.
  CopyReads(size_t partition_count, bool sees_all, ReplicaPost* post, EndedWaits* ended_waits)
      : sees_all_(sees_all), post_(post), ended_waits_(ended_waits), copies_(partition_count) {}

  // The time as of which this shard's copy of the partition is current. Thread-safe.
  int64_t current_us(PartitionId partition) const { return copies_[partition.value()].current_us; }
  void SetCurrent(PartitionId partition, int64_t current_us);

  // Decides a read by one of this shard's clients, whichever shard has the copy. The session must
  // have a ClusterSession.
  Verdict Judge(Session& session, const Read& read);
  // Decides a read that needs the copy current as of `needed_us`, and may wait kLongPatienceUs.
  Verdict Await(const Read& read, int64_t needed_us);
  // Reads wait longer for a check where a round trip may take this long.
  void SetDistance(int64_t distance_us) { patience_us_ = kPatienceUs + 3 * distance_us; }

 private:
  // A read of a partition that changes hands waits for a fresh copy or for the leader, whichever is first.
  static constexpr WaitCauses kOfReads = {WaitCause::kCopies, WaitCause::kLeader};
  struct Copy {
    std::atomic<int64_t> current_us = kNoCopy;
    int64_t asked_us = kNoCopy;
    int64_t unanswered_since_us = kNoCopy;
  };
  void Ask(const Read& read, int64_t needed_us);

  bool sees_all_;
  ReplicaPost* post_;
  EndedWaits* ended_waits_;
  std::vector<Copy> copies_;  // by partition
  int64_t patience_us_ = kPatienceUs;
};

}  // namespace torc::cluster
