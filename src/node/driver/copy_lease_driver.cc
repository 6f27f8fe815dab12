#include "node/driver/copy_lease_driver.h"

#include <algorithm>
#include <utility>

#include "base/log.h"
#include "cluster/clock_rates.h"

namespace torc::cluster {
namespace {

// No lease is granted for so long after a write with `write-copies 1`.
constexpr int64_t kAfterEarlyWriteUs = 1'000'000;
// A node that is slow so often, each within kSlowAgainUs of the last, asks for no leases for a while.
constexpr int kSlowCountMax = 3;
constexpr int64_t kSlowAgainUs = 3'000'000;
constexpr int64_t kLeasesSuspendedUs = 10'000'000;

}  // namespace

// --- At the leader

void CopyLeaseDriver::OnAsk(const RaftMessage& ask, Replica* replica, MonoUs now, Output* out) {
  const ProposalTracker& tracker = context_->Tracker(ask.group);
  if (replica->role() != Role::kPrimary || !tracker.Accepts(ask.term) ||
      !context_->shared_state->lease_trust.Holds(now) || context_->node->IsFenceDue(now))
    return;
  OfGroup& lease = leases_[ask.group.value()];
  SharedLeases::OfPartition& shared = shared_->Of(tracker.partition());
  const int64_t before_us =
      shared.granted_until_us.exchange(now.value() + LeaseHolders::kLeaseUsMax);
  const UnitNumber early_unit = shared.early_unit;
  if (std::exchange(lease.early_unit, early_unit) != early_unit || early_unit > tracker.appended())
    lease.grants_from = now + kAfterEarlyWriteUs;
  if (now < lease.grants_from) {
    shared.granted_until_us = before_us;
    return;
  }
  const bool was_quiescent = replica->state().quiescent;
  out->message_sink->Add(replica->leader_state().GrantLease(ask, now));
  if (was_quiescent) replica->Flush(now, out);
}

void CopyLeaseDriver::Receive(const RaftMessage& message, Replica* replica, MonoUs now,
                              Output* out) {
  using enum RaftMessage::Kind;
  if (message.to != replica->self() || message.term != replica->term()) return;
  leases_.resize(context_->trackers.size());
  if (message.kind == kLeaseAsk) return OnAsk(message, replica, now, out);
  if (message.kind == kLeaseReturn) return replica->Receive(message, now, out);
  if (replica->primary() != message.from) return;
  if (message.kind == kLeaseGrant) return OnGrant(message, *replica, now);
  Return(*replica, message.commit.value(), now, out->message_sink);
}

// --- At a follower

bool CopyLeaseDriver::MayHold(const Replica& replica) const {
  const ReplicaState& state = replica.state();
  return state.role == Role::kFollower && state.primary.has_value() && HasCopy(replica) &&
         state.fault == CopyFault::kNone && !state.IsDirty() &&
         state.verified == state.log.last_index() &&
         context_->Tracker(state.group).has_clean_copy();
}

size_t CopyLeaseDriver::Renew(std::span<ProposalTracker* const> trackers, MonoUs now,
                              MessageSink* sink) {
  constexpr size_t kAhead = 4;
  if (now < suspended_until_) return 0;
  asked_at_ = {now, asked_at_[0]};
  // Writes would wait a long round trip for a holder in another site.
  std::vector<NodeId> far;
  for (const ClusterNodeView& node : context_->cluster_map.nodes) {
    if (node.distance_us > 0) far.emplace_back(node.id);
  }
  const auto replica_at = [&](size_t i) {
    return i < trackers.size() ? Find(GroupId(trackers[i]->partition().value())) : nullptr;
  };
  size_t held_count = 0;
  for (size_t i = 0; i < trackers.size(); ++i) {
    if (const Replica* const next = replica_at(i + kAhead)) next->Prefetch(Role::kFollower);
    const Replica* const replica = replica_at(i);
    if (replica == nullptr || !MayHold(*replica)) continue;
    const Member leader = *replica->primary();
    if (std::ranges::count(far, leader.node) > 0) continue;
    held_count += now.value() < shared_->Of(trackers[i]->partition()).held_until_us ? 1 : 0;
    RaftMessage ask = replica->state().NewMessage(RaftMessage::Kind::kLeaseAsk, leader);
    ask.round = Round(static_cast<uint64_t>(now.value()));
    sink->Add(ask);
  }
  return held_count;
}

void CopyLeaseDriver::OnGrant(const RaftMessage& grant, const Replica& replica, MonoUs now) {
  OfGroup& lease = leases_[grant.group.value()];
  const MonoUs asked_at(static_cast<int64_t>(grant.round.value()));
  if (std::ranges::count(asked_at_, asked_at) == 0 || asked_at <= lease.returned_at) return;
  if (grant.transfer) NoteSlow(now);
  const auto granted_us = static_cast<int64_t>(std::min<uint64_t>(grant.hint.value(), INT32_MAX));
  const MonoUs until = asked_at + LeastLocalUs(granted_us);
  // Entries up to the grant's index may have committed without this copy.
  if (until <= now || !MayHold(replica) || replica.state().verified < grant.index) return;
  const ProposalTracker& tracker = context_->Tracker(grant.group);
  SharedLeases::OfPartition& shared = shared_->Of(tracker.partition());
  if (!lease.is_open || lease.term != grant.term) {
    shared.held_until_us = INT64_MIN;
    lease.is_open = true;
    lease.term = grant.term;
    lease.told = tracker.store_index();
    out_->push_back({.kind = ToShard::Kind::kLeased,
                     .partition = tracker.partition(),
                     .number = ++shared.last_notice});
  }
  lease.id = grant.commit.value();
  if (lease.told < replica.log().last_index()) Follow(grant.group);
  if (lease.is_open && until.value() > shared.held_until_us) shared.held_until_us = until.value();
}

void CopyLeaseDriver::Follow(GroupId group) {
  OfGroup& lease = leases_[group.value()];
  const Replica* const replica = Find(group);
  const ProposalTracker& tracker = context_->Tracker(group);
  // An entry that has committed without this copy shows that the lease has lapsed.
  if (replica == nullptr || replica->term() != lease.term ||
      lease.told < std::max(tracker.store_index(), replica->log().base_index()))
    return Close(group);
  while (lease.told < replica->log().last_index()) {
    const LogEntry& entry = replica->log().At(++lease.told);
    if (entry.kind != LogEntry::Kind::kEffects) continue;
    // A part does not show its keys. The lease begins anew when the unit has been applied.
    if (IsUnitPart(entry.payload)) return Close(group);
    out_->push_back({.kind = ToShard::Kind::kLogged,
                     .partition = tracker.partition(),
                     .number = ++shared_->Of(tracker.partition()).last_notice,
                     .index = lease.told,
                     .unit = entry.payload});
  }
}

void CopyLeaseDriver::Close(GroupId group) {
  if (leases_.empty() || !std::exchange(leases_[group.value()].is_open, false)) return;
  shared_->Of(PartitionOfGroup(group)).held_until_us = INT64_MIN;
}

void CopyLeaseDriver::Return(const Replica& replica, uint64_t id, MonoUs now, MessageSink* sink) {
  Close(replica.group());
  leases_[replica.group().value()].returned_at = now;
  RaftMessage message =
      replica.state().NewMessage(RaftMessage::Kind::kLeaseReturn, *replica.primary());
  message.commit = LogIndex(id);
  sink->Add(message);
}

void CopyLeaseDriver::ReturnAll(MonoUs now, MessageSink* sink) {
  asked_at_.fill(MonoUs(INT64_MIN));
  for (uint32_t i = 0; i < leases_.size(); ++i) {
    if (!leases_[i].is_open) continue;
    const Replica* const replica = Find(GroupId(i));
    if (replica != nullptr && replica->term() == leases_[i].term && replica->primary().has_value())
      Return(*replica, leases_[i].id, now, sink);
    Close(GroupId(i));
  }
}

void CopyLeaseDriver::NoteSlow(MonoUs now) {
  // All groups that a pause has delayed tell of it.
  if (now < slow_at_ + LeaseHolders::kLeaseUsMax) return;
  slow_count_ = now < slow_at_ + kSlowAgainUs ? slow_count_ + 1 : 1;
  slow_at_ = now;
  if (slow_count_ < kSlowCountMax) return;
  suspended_until_ = now + kLeasesSuspendedUs;
  ++shared_->suspensions;
  Log(LogLevel::kNotice,
      "Cluster: writes keep waiting for this node, which may lack CPU or have a slow disk. It "
      "forwards reads to their leaders for %lld seconds",
      static_cast<long long>(kLeasesSuspendedUs / 1'000'000));
}

}  // namespace torc::cluster
