#include "node/shard/copy_reads.h"

#include <algorithm>

namespace torc::cluster {

void CopyReads::SetCurrent(PartitionId partition, int64_t current_us) {
  Copy& copy = copies_[partition.value()];
  copy.current_us = current_us;
  if (current_us > kAgeUnknown) ended_waits_->End(kOfReads);
}

// Requests a check of the copy, unless the reply to an earlier request will do.
void CopyReads::Ask(const Read& read, int64_t needed_us) {
  Copy& copy = copies_[read.partition.value()];
  if (read.current_us >= copy.unanswered_since_us) copy.unanswered_since_us = read.now_us;
  if (copy.asked_us >= std::max(needed_us, read.now_us - patience_us_)) return;
  copy.asked_us = read.now_us;
  post_->Send({.kind = ToConsensus::Kind::kCheckCopy, .partition = read.partition});
}

CopyReads::Verdict CopyReads::Judge(Session& session, const Read& read) {
  ClusterSession& client = *session.cluster;
  const size_t partition = read.partition.value();
  const bool is_by_age = IsEventual(read.level.copies);
  const int64_t age_us = is_by_age ? int64_t{read.level.age_ms_max} * 1000 : 0;
  int64_t needed_us = read.came_us - age_us;
  if (client.seen_elsewhere[partition]) {
    // Commands that the client has forwarded to the leader may not have run yet.
    if (session.forwards && age_us == 0) return Verdict::kPrimary;
  } else if (sees_all_ && !is_by_age) {
    needed_us = client.began_us;
  }
  if (read.current_us >= needed_us) {
    if (age_us == 0) client.seen_elsewhere[partition] = false;
    // Check ahead of time, so that the next reads need not wait.
    const int64_t soon_us = needed_us + age_us / 2;
    if (read.current_us < soon_us) Ask(read, soon_us);
    return Verdict::kHere;
  }
  Ask(read, needed_us);
  const int64_t until_us =
      std::min(read.came_us, copies_[partition].unanswered_since_us) + patience_us_;
  if (read.now_us >= until_us) return Verdict::kPrimary;
  ended_waits_->EndBy(kOfReads, MonoUs(until_us));
  return Verdict::kLater;
}

CopyReads::Verdict CopyReads::Await(const Read& read, int64_t needed_us) {
  if (read.current_us >= needed_us) return Verdict::kHere;
  Copy& copy = copies_[read.partition.value()];
  if (copy.asked_us < read.now_us - kLongPatienceUs) copy.unanswered_since_us = read.now_us;
  Ask(read, needed_us);
  if (read.now_us >= std::min(read.came_us, copy.unanswered_since_us) + kLongPatienceUs) {
    return Verdict::kPrimary;
  }
  ended_waits_->EndBy(kOfReads, MonoUs(read.now_us + kPatienceUs / 4));
  return Verdict::kLater;
}

}  // namespace torc::cluster
