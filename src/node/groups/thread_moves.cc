#include "node/groups/thread_moves.h"

#include <algorithm>

#include "command/index_control.h"
#include "store/tier/keyspace_tier.h"

namespace torc::cluster {
namespace {

constexpr int64_t kThreadMoveRetryUs = 1'000;
// The time limit of each step, to which two round trips are added.
constexpr int64_t kThreadMoveStepUs = 50'000;
constexpr size_t kReclaimedBeforeMove = 1000;

}  // namespace

void ThreadMoves::Add(PartitionId partition, size_t to) {
  const bool is_other = to < state_->shards().size() && to != state_->index();
  if (is_other && std::ranges::count(moves_, partition, &Move::partition) == 0)
    moves_.push_back({partition, to});
}

void ThreadMoves::GiveUp(PartitionId partition) {
  if (!moves_.empty() && moves_.front().partition == partition) End();
}

void ThreadMoves::End() {
  state_->available.set_moving(std::nullopt);
  if (attempt_.has_paused) parts_.roles->Resume(moves_.front().partition);
  moves_.pop_front();
  attempt_ = {.try_at = state_->now() + kThreadMoveRetryUs};
}

bool ThreadMoves::IsStillWanted() const {
  const ShardState& state = *state_;
  const PartitionId partition = moves_.front().partition;
  return state.groups[partition].leading && state.now() < attempt_.until &&
         state.groups.paused().Has(partition) == attempt_.has_paused &&
         parts_.calls->key_leases().IsClosed(partition) == attempt_.has_paused;
}

void ThreadMoves::WorkOn() {
  const ShardState& state = *state_;
  const MonoUs now = state.now();
  if (now < attempt_.try_at) return;
  attempt_.try_at = now + kThreadMoveRetryUs;
  attempt_.until = std::min(attempt_.until, now + kThreadMoveStepUs + 2 * state.map().distance_us);
  if (!IsStillWanted()) return End();
  if (attempt_.has_paused && !IsSettled(moves_.front().partition)) return;
  if (std::exchange(awaits_shards_, true)) return;
  state.parts.run_alone([this] {
    awaits_shards_ = false;
    Step();
  });
}

bool ThreadMoves::IsAtRest() const {
  ShardState& state = *state_;
  const auto is_busy = [](Keyspace& keyspace) {
    // Garbage may share parts with live values, and these are counted by one thread only.
    keyspace.graveyard().Reclaim(kReclaimedBeforeMove);
    return keyspace.snapshot().under_way() || keyspace.graveyard().has_garbage();
  };
  return !parts_.calls->MustStandStill() && !state.saver.busy() && !state.available.survey() &&
         !state.services().process->indexes->needs_tick() && !is_busy(state.keyspace()) &&
         !is_busy(state.copies());
}

bool ThreadMoves::IsSettled(PartitionId partition) const {
  const ShardState& state = *state_;
  const GroupTail& tail = state.GroupOf(partition).tail;
  return !attempt_.has_leases && tail.empty() && !tail.has_waits() &&
         !state.post.HasAnyAbout(partition) && !parts_.messages->HasAnyAbout(partition);
}

void ThreadMoves::Step() {
  ShardState& state = *state_;
  if (parts_.calls->MustStandStill() || (!attempt_.has_paused && !serve_all_())) return;
  if (moves_.empty() || !IsStillWanted()) return;
  const auto [partition, to] = moves_.front();
  ThreadMoves& target = peers_[to];
  state.keyspace().undo().ForgetLogged();
  if (!IsAtRest() || !target.IsAtRest()) return;
  if (!std::exchange(attempt_.has_paused, true)) {
    attempt_.until = MonoUs(INT64_MAX);
    state.available.set_moving(partition);
    state.groups.paused().Pause(partition, MonoUs(INT64_MAX));
    parts_.calls->key_leases().Close(partition, [this] { attempt_.has_leases = false; });
  }
  parts_.calls->link().Release();
  if (!IsSettled(partition) || !state.available.MayGive(partition, &target.state_->available) ||
      !state.parts.port->reassign(partition, to))
    return;
  Switch(partition, target);
  ++state.shared().thread_moves;
  End();
  // The target may sleep, and the requests that wait are tried again only at the start of a turn.
  state.services().router->Notify(to, [] {});
  state.parts.port->wake();
}

void ThreadMoves::Switch(PartitionId partition, ThreadMoves& target) {
  ShardState& from = *state_;
  ShardState& to = *target.state_;
  LocalGroup& old_group = from.groups[partition];
  LocalGroup& new_group = to.groups[partition];
  new_group.handed_interests = parts_.calls->participant().InterestsToHand(partition);
  old_group.ForgetHandedInterests();
  to.copies().partitions().PutPartition(partition, parts_.roles->StopServing(partition));
  if (const KeyspaceTier* const tier = from.copies().tier()) tier->reads().VoidJobs();
  from.copy_reads.SetCurrent(partition, CopyReads::kNoCopy);
  from.replies.touched().EraseIf([=](PartitionId touched) { return touched == partition; });
  from.available.Give(partition, &to.available);
  from.groups.NoteLost(partition);
  Keyspace& served = from.keyspace();
  served.watches().NoteChangeOf(
      [&](std::string_view key) { return served.Ref(key).partition == partition; });

  const ProcessServices& process = *from.services().process;
  to.Own(partition);
  // The partition's tracker compares the numbers of its units.
  to.post.NumberAfter(from.post.last_number());
  target.parts_.router->TakeRefusedRounds(*parts_.router);
  target.parts_.roles->Lead(partition, old_group.term);
  new_group.served = true;
  new_group.committed_index = old_group.committed_index;
  process.indexes->NoteMoved(partition);
  // Both at once: were one held up, the partition would count as overhead, and keys be evicted for it.
  if (!from.shard().eviction().may_evict()) return;
  for (const ThreadMoves* shard : {this, &target})
    shard->parts_.shared_eviction->Weigh(*process.dataset, from.now());
}

}  // namespace torc::cluster
