#include "node/driver/group_driver.h"

#include <algorithm>
#include <utility>

#include "base/prefetch.h"
#include "node/driver_bug.h"

namespace torc::cluster {

GroupDriver::GroupDriver(DriverContext* context, const Parts& parts, size_t shard)
    : context_(context),
      parts_(parts),
      shard_(shard),
      port_(context->shards[shard]),
      out_(&context->messages[shard]),
      is_own_(context->trackers.size()),
      timer_(&parts.mover->pace().timer(shard)) {
  FindPartitions();
  for (ProposalTracker* tracker : trackers_) {
    if (const Replica* const replica = ReplicaOf(*tracker)) tracker->NoteMembers(*replica, out_);
  }
}

void GroupDriver::FindPartitions() {
  trackers_.clear();
  for (ProposalTracker& tracker : context_->trackers) {
    is_own_[tracker.partition().value()] = tracker.shard() == shard_ ? 1 : 0;
    if (tracker.shard() == shard_) trackers_.push_back(&tracker);
  }
  std::erase_if(awaiting_all_, [this](GroupId group) { return is_own_[group.value()] == 0; });
}

void GroupDriver::Prefetch(GroupId group, Role role) const {
  const Replica* const replica = FindOwn(group);
  if (replica == nullptr) return;
  replica->Prefetch(role);
  context_->Tracker(group).Prefetch();
}

// --- From the shard

bool GroupDriver::IsForGroup(const ToConsensus& message) {
  using enum ToConsensus::Kind;
  return message.kind <= kStopped && message.kind != kPublish && message.kind != kCall;
}

Replica* GroupDriver::Handle(ToConsensus& message, MonoUs now, Output* out) {
  const GroupId group(message.partition.value());
  ProposalTracker& tracker = context_->Tracker(group);
  if (message.kind == ToConsensus::Kind::kStopped) {
    tracker.Stopped(out_);
    return nullptr;
  }
  // A message of a term that has ended is dropped; the shard's kStopped follows it.
  Replica* const replica = Find(group);
  if (replica == nullptr || !tracker.Accepts(message.term)) return nullptr;
  if (message.kind == ToConsensus::Kind::kPaused) {
    if (tracker.IsLastPause(message.number)) replica->leader_state().PausedForHandOver();
  } else if (message.kind == ToConsensus::Kind::kPropose) {
    Propose(message, replica, now, out);
  } else if (message.kind == ToConsensus::Kind::kAwaitAll) {
    if (!tracker.awaits_all()) awaiting_all_.push_back(group);
    tracker.AwaitAll(message.number, replica->committed());
    return nullptr;
  } else {
    const MonoUs read_at = context_->Mono();
    const bool is_trusted = context_->shared_state->lease_trust.Holds(read_at);
    replica->Read(Token(message.number), is_trusted ? ReadBy::kLease : ReadBy::kRound, read_at,
                  out);
  }
  return replica;
}

void GroupDriver::Propose(ToConsensus& message, Replica* replica, MonoUs now, Output* out) {
  ProposalTracker& tracker = context_->Tracker(replica->group());
  if (replica->CanPropose() != Result::kOk) {
    // The replica is about to step down. The shard is told so, and undoes the unit.
    if (replica->role() == Role::kPrimary) tracker.Committed(replica->committed(), out_);
    tracker.Yield(out_);
    return;
  }
  if (IsUnitPart(message.unit)) [[unlikely]]
    tracker.NotePart(message.unit, *replica);
  replica->Propose(std::move(message.unit), now, out);
  if (!timer_->is_timing()) timer_->Time(replica->group(), replica->log().last_index(), now);
  tracker.Appended(message.number, replica->log().last_index());
}

// --- From the replicas

void GroupDriver::Tell(std::span<GroupDriver> drivers, const Output& output, Output* out) {
  const auto of = [drivers](GroupId group) -> GroupDriver& {
    return drivers[drivers.size() == 1 ? 0 : drivers.front().context_->Tracker(group).shard()];
  };
  for (const LostEntry& lost : output.lost) of(lost.group).OnLost(lost);
  for (const LostEntry& lost : output.lost) of(lost.group).GiveUp(lost.group, lost.index);
  // An entry without effects is not among the lost ones, but one with effects may take its place.
  for (const StoreStep& step : output.store_steps) {
    if (step.kind == StoreStep::Kind::kReload) of(step.group).GiveUp(step.group, step.first);
  }
  // Commits go out before any replica steps down, so that clients of committed units get their
  // replies.
  for (const CommitAdvance& advance : output.commits) of(advance.group).OnCommitted(advance);
  for (const StoreStep& step : output.store_steps) of(step.group).OnStoreStep(step);
  for (const CommitAdvance& advance : output.commits) of(advance.group).CatchUp(advance.group);
  for (const HandOver& hand_over : output.hand_overs)
    of(hand_over.group).OnHandOver(hand_over, out);
  for (const GroupId group : output.yielded) of(group).OnYielded(group);
  for (const GroupId group : output.elected) of(group).OnElected(group);
  if (output.commits.empty()) return;
  const MonoUs now = drivers.front().context_->Mono();
  for (const CommitAdvance& advance : output.commits)
    of(advance.group).Settle(advance.group, now, out);
}

void GroupDriver::OnLost(const LostEntry& lost) {
  // Entries that a snapshot replaces at a follower are usually in that snapshot, so they are not lost.
  if (lost.replaced || context_->Tracker(lost.group).has_own_tail())
    parts_.lost->Add(lost.entry.payload);
}

void GroupDriver::GiveUp(GroupId group, LogIndex first) {
  context_->Tracker(group).Lost(first);
  parts_.compactor->NoteLost(group, first);
}

void GroupDriver::OnCommitted(const CommitAdvance& advance) {
  context_->Tracker(advance.group).Committed(advance.committed, out_);
  if (timer_->Ends(advance.group, advance.committed)) timer_->End(context_->Mono());
  if (context_->shared_state->changes.is_on())
    context_->shared_state->changes.Follow(PartitionOfGroup(advance.group), Find(advance.group));
}

void GroupDriver::OnStoreStep(const StoreStep& step) {
  ProposalTracker& tracker = context_->Tracker(step.group);
  const Replica* const replica = Find(step.group);
  const bool installs = step.kind == StoreStep::Kind::kInstall;
  if (step.kind != StoreStep::Kind::kApply) copy_leases_.Close(step.group);
  if (installs || step.kind == StoreStep::Kind::kClear) parts_.compactor->NoteReplaced();
  auto loaded = installs ? parts_.mover->receiver().Take(step.group) : nullptr;
  if (replica == nullptr && step.kind == StoreStep::Kind::kApply) return;
  const bool leads = replica != nullptr && replica->role() == Role::kPrimary;
  if (tracker.leading() && !leads) tracker.Yield(out_);
  tracker.StoreStep(step, replica, std::move(loaded), out_);
}

void GroupDriver::CatchUp(GroupId group) {
  ProposalTracker& tracker = context_->Tracker(group);
  if (!tracker.is_behind()) return;
  if (const Replica* const replica = Find(group)) tracker.ApplyCommitted(*replica, out_);
}

void GroupDriver::OnHandOver(const HandOver& hand_over, Output* out) {
  ProposalTracker& tracker = context_->Tracker(hand_over.group);
  Replica* const replica = Find(hand_over.group);
  if (replica == nullptr) return;
  if (tracker.leading()) {
    tracker.Pause(!hand_over.stays, out_);
  } else if (hand_over.stays) {
    // The transfer was given up, but a unit that came during it has ended the term for the shard.
    BeginLeadership(*replica);
  } else {
    replica->leader_state().PausedForHandOver();
    replica->Flush(context_->Mono(), out);
  }
}

void GroupDriver::OnYielded(GroupId group) {
  context_->shared_state->SetLease(PartitionOfGroup(group), MonoUs(INT64_MIN));
  ProposalTracker& tracker = context_->Tracker(group);
  const Replica* const replica = Find(group);
  const bool leads =
      replica != nullptr && replica->role() == Role::kPrimary && replica->term() == tracker.term();
  if (!leads) tracker.Yield(out_);
}

// The shard does not lead yet: that waits for the first commit of the term.
void GroupDriver::OnElected(GroupId group) {
  ++context_->shared_state->elections_won;
  if (IsPlanted(DriverBug::kServesBeforeOwnTerm))
    context_->Tracker(group).Lead(Find(group)->term(), out_);
}

void GroupDriver::Settle(GroupId group, MonoUs now, Output* out) {
  Replica* const replica = Find(group);
  if (replica == nullptr) return;
  context_->Tracker(group).NoteMembers(*replica, out_);
  BeginLeadership(*replica);
  parts_.compactor->CompactLog(replica, parts_.mover->sender(), now, out);
}

// The shard begins to lead only when all its earlier units are settled, and not during a leadership
// transfer: the target has been told that nobody is served here. Nor before the cluster's time is
// known, or a live key could be taken for expired.
void GroupDriver::BeginLeadership(const Replica& replica) {
  ProposalTracker& tracker = context_->Tracker(replica.group());
  if (tracker.leading() || !parts_.clocks->is_set() || tracker.is_behind()) return;
  if (replica.CanPropose() != Result::kOk || !replica.Established() || !tracker.settled()) return;
  tracker.Lead(replica.term(), out_);
}

void GroupDriver::OnWrite(const Write& write) {
  ProposalTracker& tracker = context_->Tracker(write.group);
  if (write.kind == Write::Kind::kEntries) {
    size_t bytes = 0;
    for (const LogEntry& entry : write.entries) bytes += sizeof(LogEntry) + entry.payload.size();
    NoteWritten(write.group, bytes);
  } else if (write.kind == Write::Kind::kRetire && Find(write.group) == nullptr) {
    // The copy has moved to another node.
    copy_leases_.Close(write.group);
    tracker.StoreStep({StoreStep::Kind::kClear, write.group, {}, {}, {}}, nullptr, nullptr, out_);
  }
}

void GroupDriver::NoteWritten(GroupId group, size_t bytes) {
  context_->Tracker(group).NoteWritten(bytes);
  copy_leases_.NoteLogged(group);
  appended_bytes_ += bytes;
}

void GroupDriver::OnRead(const RequestOutcome& outcome, Output* out) {
  Replica* const replica = Find(outcome.group);
  if (replica == nullptr || outcome.result != Result::kOk) return;
  if (outcome.by_lease && !replica->LeaseStillHolds(outcome.term, context_->Mono())) {
    replica->Read(outcome.token, ReadBy::kRound, context_->Mono(), out);
    replica->Flush(context_->Mono(), out);
    return;
  }
  PublishLease(context_->Tracker(outcome.group));
  out_->push_back({.kind = ToShard::Kind::kReadsDone,
                   .partition = PartitionOfGroup(outcome.group),
                   .number = outcome.token.value()});
}

// --- Between outputs

void GroupDriver::BeginLeaderships() {
  for (const ProposalTracker* tracker : trackers_) {
    if (const Replica* const replica = ReplicaOf(*tracker)) BeginLeadership(*replica);
  }
}

void GroupDriver::LookAtCopies() {
  if (awaiting_all_.empty()) return;
  const MonoUs now = context_->Mono();
  std::erase_if(awaiting_all_, [&](GroupId group) {
    ProposalTracker& tracker = context_->Tracker(group);
    const Replica* const replica = Find(group);
    // A replica that has stepped down has told the shard, which fails the waits.
    if (replica == nullptr || replica->role() != Role::kPrimary) return true;
    LogIndex kept = replica->committed();
    for (const Member& voter : replica->membership().voters) {
      if (replica->leader_state().Reachable(voter, now))
        kept = std::min(kept, *replica->leader_state().MatchOf(voter));
    }
    tracker.KeptByAll(kept, out_);
    return !tracker.awaits_all();
  });
}

// A shard that has not stopped yet would take the lease for one of its former leadership.
void GroupDriver::PublishLease(const ProposalTracker& tracker) {
  if (!tracker.leading() || !tracker.is_told_all()) return;
  const Replica* const replica = ReplicaOf(tracker);
  if (replica == nullptr || replica->role() != Role::kPrimary) return;
  context_->shared_state->SetLease(tracker.partition(), replica->leader_state().lease().until());
}

void GroupDriver::PublishLeases() {
  for (const ProposalTracker* tracker : trackers_) PublishLease(*tracker);
}

bool GroupDriver::PostMessages() {
  if (out_->empty()) return false;
  parts_.mover->memory().NotePosted(shard_, *out_);
  return port_->to_shard.Put(out_);
}

void GroupDriver::ReleaseSpareRoom() {
  ReleaseRoom(out_);
}

}  // namespace torc::cluster
