#include "node/shard/reply_waits.h"

#include <algorithm>

#include "node/driver_bug.h"
#include "node/shard/shard_state.h"

namespace torc::cluster {

void ReplyWaits::TouchAfterRead(const PartitionSet& partitions) {
  const MonoUs now = state_.now();
  const bool reads_by_lease = state_.TrustsLeases();
  for (const PartitionId partition : partitions) {
    if (!reads_by_lease || !state_.shared().LeaseHolds(partition, now)) touched_.Add(partition);
  }
  state_.ForEachHeld([&](ShardState& shard) {
    for (const PartitionId partition : shard.groups.Unsettled()) {
      if (partitions.Has(partition)) touched_.Add(partition);
    }
  });
}

void ReplyWaits::HoldServed(Session& session) {
  // The client's own shard, which is borrowed, sends the reply.
  const auto home = std::ranges::find_if(state_.shards(), [&](const ShardState* shard) {
    return shard->services().outbox == session.outbox;
  });
  LocalGroup& group = state_.GroupOf(last_changed_);
  if (home == state_.shards().end() || !group.leading || group.proposed == group.committed) return;
  const uint64_t ticket = (*home)->replies.tickets_.Open(1);
  group.tail.AwaitUnit(group.proposed, {(*home)->index(), ticket});
  session.replies.HoldNew(ticket | CommitWaits::kTicketBit);
}

// Without a lease the group must confirm that this node still leads. A commit is no proof: the
// followers may have accepted the unit long before this run, and elected another leader since.
size_t ReplyWaits::CountAwaited() {
  const MonoUs now = IsPlanted(DriverBug::kLeaseNeverLapses) ? MonoUs(0) : state_.now();
  touched_.EraseIf([&](PartitionId partition) {
    const LocalGroup& group = state_.GroupOf(partition);
    const bool wants_one = touched_.awaited(partition) == WriteCopies::kOne;
    const bool has_lease =
        (wants_one || state_.TrustsLeases()) && state_.shared().LeaseHolds(partition, now);
    if (group.leading && !has_lease) unproven_.push_back(partition);
    const bool is_enough = has_lease && (wants_one || IsPlanted(DriverBug::kReplyBeforeCommit));
    return !group.leading || group.proposed <= group.committed || is_enough;
  });
  return touched_.list().size() + unproven_.size();
}

void ReplyWaits::Hold(GroupWait wait) {
  for (const PartitionId partition : touched_.list()) {
    LocalGroup& group = state_.GroupOf(partition);
    if (touched_.awaited(partition) != WriteCopies::kAll) {
      group.tail.AwaitUnit(group.proposed, wait);
      continue;
    }
    group.tail.AwaitAll(group.proposed, wait);
    state_.Of(partition).post.Send(
        {ToConsensus::Kind::kAwaitAll, partition, group.term, group.proposed, {}});
  }
  for (const PartitionId partition : unproven_) {
    ReplicaPost& post = state_.Of(partition).post;
    LocalGroup& group = state_.GroupOf(partition);
    group.tail.AwaitRead(post.NextNumber(), wait);
    post.Send({ToConsensus::Kind::kRead, partition, group.term, post.last_number(), {}});
  }
  touched_.Clear();
  unproven_.clear();
}

void ReplyWaits::Met(GroupWait wait) {
  ReplyWaits& home = state_.shards()[wait.shard]->replies;
  state_.RunAt(wait.shard, [&home, wait] { home.has_release_ |= home.tickets_.Met(wait.ticket); });
}

void ReplyWaits::Failed(GroupWait wait) {
  ReplyWaits& home = state_.shards()[wait.shard]->replies;
  state_.RunAt(wait.shard, [&home, wait] {
    home.tickets_.Fail(wait.ticket);
    home.has_release_ = true;
  });
}

}  // namespace torc::cluster
