#include "node/driver/copy_watch.h"

#include "base/log.h"
#include "cluster/raft/generation.h"

namespace torc::cluster {
namespace {

constexpr int64_t kDigestsAwaitedUs = 5'000'000;
constexpr size_t kComparisonsMax = 4096;
// A diverged leader that has not handed over by then steps down.
constexpr int64_t kDivergedLeadsUs = 500'000;

// A write that has missed a damaged key costs only that key, where no other copy could serve instead.
CopyFault FaultOfBits(uint8_t bits, const Replica& replica) {
  if (bits == 0) return CopyFault::kNone;
  const bool has_missed =
      (bits & CopyFaults::kMissedWrite) != 0 && replica.membership().voters.size() > 1;
  return has_missed || (bits & CopyFaults::kDiverged) != 0 ? CopyFault::kDiverged
                                                           : CopyFault::kUnreadable;
}

}  // namespace

Replica* CopyWatch::ReplicaOf(PartitionId partition) const {
  return partition.value() < context_->trackers.size()
             ? context_->node->groups().Find(GroupId(partition.value()))
             : nullptr;
}

void CopyWatch::OnOwnDigest(const ToConsensus& message) {
  const Replica* const replica = ReplicaOf(message.partition);
  const std::optional<Member> leader = replica == nullptr ? std::nullopt : replica->primary();
  if (!leader) return;
  send_(leader->node, EncodeDigestWord({.partition = message.partition,
                                        .birth = replica->self().birth,
                                        .number = message.number,
                                        .digest = message.term.value()}));
}

void CopyWatch::Receive(NodeId from, const DigestWord& word) {
  const Replica* const replica = ReplicaOf(word.partition);
  if (replica == nullptr) return;
  if (word.kind == DigestWord::Kind::kOdd) {
    if (word.birth != replica->self().birth ||
        !context_->shared_state->copy_faults.Add(word.partition, CopyFaults::kDiverged))
      return;
    return Log(LogLevel::kWarning,
               "Cluster: this node's copy of partition %u differs from the others, and is rebuilt "
               "from them. Check this machine's memory and disks",
               unsigned{word.partition.value()});
  }
  const std::optional<Member> member = replica->membership().OnNode(from);
  if (!member || member->birth != word.birth || comparisons_.size() >= kComparisonsMax) return;
  const auto comparison = comparisons_.try_emplace(
      {word.partition, word.number}, Comparison{context_->Mono() + kDigestsAwaitedUs});
  CopyDigests& digests = comparison.first->second.digests;
  digests[*member] = word.digest;
  if (!HasAllDigests(replica->membership(), digests)) return;
  Conclude(comparison.first->first, digests);
  comparisons_.erase(comparison.first);
}

void CopyWatch::Conclude(const Name& name, const CopyDigests& digests) {
  const Replica* const replica = ReplicaOf(name.first);
  if (replica == nullptr || replica->role() != Role::kPrimary) return;
  for (const Member& odd : OddCopies(replica->membership(), replica->self(), digests)) {
    send_(odd.node, EncodeDigestWord({.kind = DigestWord::Kind::kOdd,
                                      .partition = name.first,
                                      .birth = odd.birth,
                                      .number = name.second}));
  }
}

void CopyWatch::Look(MonoUs now) {
  std::erase_if(comparisons_, [&](const auto& comparison) {
    if (now < comparison.second.until) return false;
    Conclude(comparison.first, comparison.second.digests);
    return true;
  });
  SharedNodeState& shared = *context_->shared_state;
  const uint64_t found_count = shared.copy_faults.found_count();
  if (std::exchange(found_count_, found_count) != found_count || !faulty_.empty()) {
    for (const ProposalTracker& tracker : context_->trackers) LookAt(tracker.partition(), now);
  }
  // A checkpoint would keep a diverged copy, and fail at a damaged key.
  if (faulty_.empty() && shared.is_base_stale.exchange(false)) compactor_->WantBase();
}

void CopyWatch::LookAt(PartitionId partition, MonoUs now) {
  CopyFaults& faults = context_->shared_state->copy_faults;
  if (faults.Of(partition) == 0 && !faulty_.contains(partition)) return;
  Replica* const replica = ReplicaOf(partition);
  const Faulty present{replica == nullptr ? 0 : replica->self().birth,
                       replica == nullptr ? 0 : GenerationOf(replica->term()), now};
  Faulty& faulty = faulty_.try_emplace(partition, present).first->second;
  // The copy is being replaced, or a recovery has made it the group's only one.
  if (replica == nullptr || faulty.birth != present.birth ||
      faulty.generation != present.generation)
    faults.Remove(partition, CopyFaults::kAll);
  const CopyFault fault =
      replica == nullptr ? CopyFault::kNone : FaultOfBits(faults.Of(partition), *replica);
  if (replica != nullptr && replica->state().fault != fault) {
    replica->SetFault(fault);
    faulty.since = now;
  }
  if (fault == CopyFault::kNone) {
    context_->shared_state->is_base_stale = true;
    faulty_.erase(partition);
  } else if (fault == CopyFault::kDiverged && replica->role() == Role::kPrimary &&
             now >= faulty.since + kDivergedLeadsUs) {
    replica->BecomeFollower(std::nullopt, now, context_->node->groups().output());
    context_->node->groups().Flush(replica, now);
  }
}

}  // namespace torc::cluster
