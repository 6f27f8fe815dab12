#include "node/groups/thread_moves.h"

#include <algorithm>

#include "command/index_control.h"
#include "node/driver_bug.h"
#include "node/groups/shard_groups.h"
#include "store/tier/keyspace_tier.h"

namespace torc::cluster {
namespace {

constexpr int64_t kThreadMoveRetryUs = 1'000;
// For each step, beside two round trips.
constexpr int64_t kThreadMoveStepUs = 50'000;
constexpr size_t kReclaimedBeforeMove = 1000;

}  // namespace

void ThreadMoves::Add(PartitionId partition, size_t to) {
  const bool is_other = to < groups_->shards_.size() && groups_->shards_[to] != groups_;
  if (is_other && std::ranges::count(moves_, partition, &Move::partition) == 0)
    moves_.push_back({partition, to});
}

void ThreadMoves::GiveUp(PartitionId partition) {
  if (!moves_.empty() && moves_.front().partition == partition) End();
}

void ThreadMoves::End() {
  groups_->state_.available.set_moving(std::nullopt);
  if (attempt_.has_paused) {
    groups_->calls_.key_leases().Reopen(moves_.front().partition);
    groups_->state_.paused.Resume(moves_.front().partition);
  }
  moves_.pop_front();
  attempt_ = {.try_at = groups_->state_.parts.now() + kThreadMoveRetryUs};
}

bool ThreadMoves::IsStillWanted() const {
  const ShardState& state = groups_->state_;
  const PartitionId partition = moves_.front().partition;
  return state.groups[partition.value()].leading && state.parts.now() < attempt_.until &&
         state.paused.Has(partition) == attempt_.has_paused &&
         groups_->calls_.key_leases().IsClosed(partition) == attempt_.has_paused;
}

void ThreadMoves::WorkOn() {
  const ShardState& state = groups_->state_;
  const MonoUs now = state.parts.now();
  if (now < attempt_.try_at) return;
  attempt_.try_at = now + kThreadMoveRetryUs;
  attempt_.until =
      std::min(attempt_.until, now + kThreadMoveStepUs + 2 * state.cluster_map.distance_us);
  if (!IsStillWanted()) return End();
  if (attempt_.has_paused && !IsSettled(moves_.front().partition)) return;
  if (std::exchange(awaits_shards_, true)) return;
  state.parts.run_alone([this] {
    awaits_shards_ = false;
    Step();
  });
}

bool ThreadMoves::IsAtRest(ShardGroups& shard) {
  ShardState& state = shard.state_;
  const auto is_busy = [](Keyspace& keyspace) {
    // Garbage may share parts with live values, and these are counted by one thread only.
    keyspace.graveyard().Reclaim(kReclaimedBeforeMove);
    return keyspace.snapshot().under_way() || keyspace.graveyard().has_garbage();
  };
  return !shard.calls_.MustStandStill() && !state.saver.busy() && !state.available.survey() &&
         !state.parts.shard->services().process->indexes->needs_tick() &&
         !is_busy(state.parts.shard->keyspace()) && !is_busy(state.copies());
}

bool ThreadMoves::IsSettled(PartitionId partition) const {
  const ShardState& state = groups_->state_;
  const GroupTail& tail = state.GroupOf(partition).tail;
  return !attempt_.has_leases && tail.empty() && !tail.has_waits() &&
         !IsAnyAbout<ToConsensus>(state.outgoing, partition) &&
         !IsAnyAbout<ToShard>(std::span(groups_->messages_).subspan(groups_->handled_), partition);
}

void ThreadMoves::Step() {
  ShardState& state = groups_->state_;
  if (groups_->calls_.MustStandStill() || (!attempt_.has_paused && !serve_all_())) return;
  if (moves_.empty() || !IsStillWanted()) return;
  const auto [partition, to] = moves_.front();
  ShardGroups& target = *groups_->shards_[to];
  if (!state.undo.empty()) state.parts.shard->keyspace().undo().Forget(state.undo.TakeAll());
  if (!IsAtRest(*groups_) || !IsAtRest(target)) return;
  if (!std::exchange(attempt_.has_paused, true)) {
    attempt_.until = MonoUs(INT64_MAX);
    state.available.set_moving(partition);
    state.paused.Pause(partition, MonoUs(INT64_MAX));
    groups_->calls_.key_leases().Close(partition, [this] { attempt_.has_leases = false; });
  }
  groups_->calls_.link().Release();
  if (!IsSettled(partition) || !state.available.MayGive(partition, &target.state_.available) ||
      !state.parts.port->reassign(partition, to))
    return;
  Switch(partition, target);
  ++state.parts.shared_state->thread_moves;
  End();
  // The target may sleep, and the requests that wait are tried again only at the start of a turn.
  state.parts.shard->services().router->Notify(to, [] {});
  state.parts.port->wake();
}

void ThreadMoves::Switch(PartitionId partition, ShardGroups& target) {
  ShardState& from = groups_->state_;
  ShardState& to = target.state_;
  LocalGroup& old_group = from.groups[partition.value()];
  LocalGroup& new_group = to.groups[partition.value()];
  new_group.handed_interests = groups_->calls_.participant().InterestsToHand(partition);
  old_group.ForgetHandedInterests();
  to.copies().partitions().PutPartition(partition, groups_->StopServing(partition));
  if (const KeyspaceTier* const tier = from.copies().tier()) tier->reads().VoidJobs();
  from.copy_reads.SetCurrent(partition, CopyReads::kNoCopy);
  from.touched.EraseIf([=](PartitionId touched) { return touched == partition; });
  std::erase(from.unsettled, partition);
  from.available.Give(partition, &to.available);
  old_group.listed = false;
  old_group.leading = false;
  Keyspace& served = from.parts.shard->keyspace();
  served.watches().NoteChangeOf(
      [&](std::string_view key) { return served.Ref(key).partition == partition; });

  const ProcessServices& process = *from.parts.shard->services().process;
  for (ShardState* shard : from.shards) shard->owners[partition.value()] = &to;
  process.dataset->SetOwner(partition, &to.parts.shard->keyspace());
  // The partition's tracker compares the numbers of its units.
  to.last_number = std::max(to.last_number, from.last_number);
  target.router_.TakeRefusedRounds(groups_->router_);
  target.Lead(partition, old_group.term);
  new_group.served = true;
  new_group.committed_index = old_group.committed_index;
  process.indexes->NoteMoved(partition);
  // Both at once: were one held up, the partition would count as overhead, and keys be evicted for it.
  if (!from.parts.shard->eviction().may_evict() || IsPlanted(DriverBug::kMovedKeysUnweighed))
    return;
  for (ShardGroups* shard : {groups_, &target})
    shard->shared_eviction_.Weigh(*process.dataset, from.parts.now());
}

}  // namespace torc::cluster
