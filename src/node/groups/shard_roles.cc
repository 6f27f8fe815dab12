// ShardGroups: taking and losing the leadership of a partition, and flushes that other nodes
// request.

#include <algorithm>
#include <array>
#include <utility>

#include "base/check.h"
#include "base/key_slot.h"
#include "command/blocking.h"
#include "command/dispatch/dispatcher.h"
#include "command/observers/tracking.h"
#include "command/pubsub.h"
#include "node/driver_bug.h"
#include "node/groups/shard_groups.h"

namespace torc::cluster {
namespace {

// How long requests wait for a hand-over or an election, and then to learn the new leader. A
// replica gives up sooner.
constexpr int64_t kPauseUs = 1'000'000;
constexpr int64_t kTransferTargetUs = 500'000;
// The wait when the transfer target is known: on an overloaded machine it needs seconds to take
// over.
constexpr int64_t kKnownTransferTargetUs = 5'000'000;

constexpr std::string_view kWaitOver =
    "UNBLOCKED force unblock from blocking operation, instance state changed (master -> replica?)";

// A change of leader takes about four round trips.
MonoUs EndOfPause(const ShardState& state, int64_t near_us) {
  return state.parts.now() + near_us + 6 * state.cluster_map.distance_us;
}

}  // namespace

void ShardGroups::Lead(PartitionId partition, Term term) {
  LocalGroup& group = state_.GroupOf(partition);
  TORC_CHECK(!group.leading && group.tail.empty(), "a term begins with what is committed");
  Keyspace& served = state_.parts.shard->keyspace();
  const size_t before_bytes = served.usage().data_bytes();
  served.partitions().PutPartition(
      partition, state_.copy_shard->keyspace().partitions().TakePartition(partition));
  shared_eviction_.NoteServed(static_cast<int64_t>(served.usage().data_bytes() - before_bytes));
  state_.parts.shard->eviction().NoteInherited(partition);
  group.leading = true;
  ++state_.role_changes;
  group.term = term;
  state_.led.Add(partition, term);
  group.committed_index = LogIndex(0);
  group.first_slot = SlotsOf(partition, static_cast<int>(state_.groups.size())).first;
  group.committed = group.proposed;  // units left uncommitted in an earlier term were discarded
  group.units.Clear();
  state_.paused.Resume(partition);
  // The replica has not heard of the fault in time, and is about to step down.
  if ((state_.parts.shared_state->copy_faults.Of(partition) & ~CopyFaults::kUnreadable) != 0)
    state_.paused.Pause(partition, EndOfPause(state_, kPauseUs));
  calls_.Lead(partition);
  reads_.Lead(partition);
}

void ShardGroups::Pause(PartitionId partition, uint64_t number) {
  const LocalGroup& group = state_.GroupOf(partition);
  if (!group.leading) return;
  if (!state_.paused.Has(partition)) calls_.HandOver(partition);
  state_.paused.Pause(partition, EndOfPause(state_, kPauseUs));
  // The next leader knows nothing of this one's leases.
  calls_.key_leases().Close(partition, [=, this, term = group.term] {
    state_.outgoing.push_back({ToConsensus::Kind::kPaused, partition, term, number, {}});
  });
}

PartitionData ShardGroups::StopServing(PartitionId partition) {
  state_.led.Remove(partition);
  calls_.Follow(partition);
  Keyspace& served = state_.parts.shard->keyspace();
  const size_t before_bytes = served.usage().data_bytes();
  PartitionData data = served.partitions().TakePartition(partition);
  shared_eviction_.NoteServed(-static_cast<int64_t>(before_bytes - served.usage().data_bytes()));
  return data;
}

void ShardGroups::Follow(PartitionId partition) {
  LocalGroup& group = state_.GroupOf(partition);
  if (group.leading) {
    PartitionData data = StopServing(partition);
    state_.parts.shared_state->former_leads.Lost(
        partition, data.empty() ? FormerLeads::Keys::kNone : FormerLeads::Keys::kSome,
        state_.NowS());
    state_.copy_shard->keyspace().partitions().PutPartition(partition, std::move(data));
    state_.copy_reads.SetCurrent(partition, CopyReads::kAgeUnknown);
    group.leading = false;
    ++state_.role_changes;
    // After a hand-over there will be a new leader, however long it takes to make its vote durable.
    const Loss loss = state_.paused.Has(partition) ? Loss::kHandedOver : Loss::kDeposed;
    state_.paused.Pause(
        partition,
        EndOfPause(state_, loss == Loss::kHandedOver ? kKnownTransferTargetUs : kTransferTargetUs));
    state_.parts.run_alone([this, partition, loss] { EndListening(partition, loss); });
    if (!group.tail.empty()) router_.RefuseStampedRounds();
    group.tail.FailAll([this](GroupWait wait) {
      IsPlanted(DriverBug::kDoubtTakenForSuccess) ? state_.Met(wait) : state_.Failed(wait);
    });
  }
  state_.outgoing.push_back(
      {ToConsensus::Kind::kStopped, partition, group.term, group.proposed, {}});
}

void ShardGroups::AwaitPrimaries() {
  for (size_t i = 0; i < state_.groups.size(); ++i) {
    const PartitionId partition(static_cast<uint16_t>(i));
    if (&state_.Of(partition) != &state_) continue;
    const bool is_served = state_.groups[i].leading || state_.PrimaryElsewhere(partition);
    const bool was_served = std::exchange(state_.groups[i].served, is_served);
    if (is_served || !was_served || state_.paused.Has(partition)) continue;
    const bool is_transfer_target = state_.PrimaryOf(partition) != ClusterMap::kNobody;
    state_.paused.Pause(partition,
                        EndOfPause(state_, is_transfer_target ? kKnownTransferTargetUs : kPauseUs));
  }
}

void ShardGroups::EndListening(PartitionId partition, Loss loss) {
  const Services& services = state_.parts.shard->services();
  const auto is_there = [&](std::string_view key) {
    return state_.parts.shard->keyspace().Ref(key).partition == partition;
  };
  for (Session* session : services.process->blocking->WaitingForAny(is_there)) {
    if (loss == Loss::kDeposed && !state_.parts.forwards && !session->standalone) {
      services.dispatcher->EndWait(*session, kWaitOver);
      continue;
    }
    // Like a new command, the blocked one waits until the next leader is known, and then gets MOVED
    // or is forwarded.
    const std::unique_ptr<BlockedCommand> blocked = services.process->blocking->Remove(*session);
    session->reply_mode = blocked->reply_mode;
    if (blocked->stamp.has_value())
      blocked->args.emplace(blocked->args.begin(), WordOf(*blocked->stamp));
    cluster_.SessionOf(*session).again = std::move(blocked->args);
    services.outbox->NoteOutput(*session);
  }
  state_.parts.shard->keyspace().watches().NoteChangeOf(is_there);
  services.process->tracking->InvalidateIf(is_there);
  for (const Services* shard : services.process->shards) shard->pubsub->EndShardChannels(is_there);
}

// Runs with all shards borrowed.
void ShardGroups::FlushForOther(PartitionId partition, Term term, UnitNumber number,
                                std::optional<DbIndex> db) {
  const Services& services = state_.parts.shard->services();
  Keyspace& keyspace = state_.parts.shard->keyspace();
  const LocalGroup& group = state_.GroupOf(partition);
  const bool may_flush = &state_.Of(partition) == &state_ && group.leading && group.term == term &&
                         !state_.paused.Has(partition) && !state_.locks.Has(partition) &&
                         !keyspace.locks().locks_keys() && services.process->gate.busy.empty() &&
                         !services.process->pause.ActiveAt(state_.parts.shard->now()) &&
                         db.value_or(DbIndex()).value() < state_.parts.options->command.databases;
  if (state_.locks.Has(partition)) KeyLeases::Suspend(state_);
  if (may_flush) {
    for (const DbIndex flushed : db ? std::vector{*db} : keyspace.NonEmptyDatabases()) {
      keyspace.partitions().Flush(flushed, partition);
    }
    const std::array<std::string_view, 1> args = {db ? "FLUSHDB" : "FLUSHALL"};
    state_.running.flushed_alone = partition;
    services.feed->BeginUnit();
    services.feed->Emit({.db = db.value_or(DbIndex()), .args = args, .events = {}});
    services.feed->EndUnit();
    state_.running.flushed_alone.reset();
    services.process->tracking->InvalidateIf(
        [&](std::string_view key) { return keyspace.Ref(key).partition == partition; });
    services.dispatcher->ServeGone();
  }
  state_.outgoing.push_back(
      {ToConsensus::Kind::kFlushed, partition, may_flush ? term : Term(), number});
}

}  // namespace torc::cluster
