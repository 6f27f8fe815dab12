#include "node/groups/shard_roles.h"

#include <algorithm>
#include <array>
#include <utility>

#include "command/blocking.h"
#include "command/cluster/sentinel_view.h"
#include "command/dispatch/dispatcher.h"
#include "command/observers/tracking.h"
#include "command/pubsub.h"
#include "node/driver_bug.h"
#include "node/shard/client_state.h"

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
  return state.now() + near_us + 6 * state.map().distance_us;
}

}  // namespace

void ShardRoles::Lead(PartitionId partition, Term term) {
  Keyspace& served = state_->keyspace();
  const size_t before_bytes = served.usage().data_bytes();
  served.partitions().PutPartition(partition,
                                   state_->copies().partitions().TakePartition(partition));
  shared_eviction_->NoteServed(static_cast<int64_t>(served.usage().data_bytes() - before_bytes));
  state_->shard().eviction().NoteInherited(partition);
  state_->groups.NoteLead(partition, term);
  // The replica has not heard of the fault in time, and is about to step down.
  if ((state_->shared().copy_faults.Of(partition) & ~CopyFaults::kUnreadable) != 0)
    state_->groups.paused().Pause(partition, EndOfPause(*state_, kPauseUs));
  calls_->Lead(partition);
  calls_->local_reads().Lead(partition);
}

void ShardRoles::Pause(PartitionId partition, uint64_t number) {
  const LocalGroup& group = state_->GroupOf(partition);
  if (!group.leading) return;
  if (!state_->groups.paused().Has(partition)) calls_->HandOver(partition);
  state_->groups.paused().Pause(partition, EndOfPause(*state_, kPauseUs));
  // The next leader knows nothing of this one's leases.
  calls_->key_leases().Close(partition, [=, this, term = group.term] {
    state_->post.Send({ToConsensus::Kind::kPaused, partition, term, number, {}});
  });
}

void ShardRoles::Resume(PartitionId partition) {
  calls_->key_leases().Reopen(partition);
  state_->groups.paused().Resume(partition);
}

PartitionData ShardRoles::StopServing(PartitionId partition) {
  calls_->Follow(partition);
  Keyspace& served = state_->keyspace();
  const size_t before_bytes = served.usage().data_bytes();
  PartitionData data = served.partitions().TakePartition(partition);
  shared_eviction_->NoteServed(-static_cast<int64_t>(before_bytes - served.usage().data_bytes()));
  return data;
}

void ShardRoles::Follow(PartitionId partition) {
  LocalGroup& group = state_->GroupOf(partition);
  if (group.leading) {
    PartitionData data = StopServing(partition);
    state_->shared().former_leads.Lost(
        partition, data.empty() ? FormerLeads::Keys::kNone : FormerLeads::Keys::kSome,
        state_->NowS());
    state_->copies().partitions().PutPartition(partition, std::move(data));
    state_->copy_reads.SetCurrent(partition, CopyReads::kAgeUnknown);
    state_->groups.NoteLost(partition);
    state_->groups.NoteRoleChange();
    // After a hand-over there will be a new leader, however long it takes to make its vote durable.
    const Loss loss = state_->groups.paused().Has(partition) ? Loss::kHandedOver : Loss::kDeposed;
    state_->groups.paused().Pause(
        partition, EndOfPause(*state_, loss == Loss::kHandedOver ? kKnownTransferTargetUs
                                                                 : kTransferTargetUs));
    state_->parts.run_alone([this, partition, loss] { EndListening(partition, loss); });
    if (!group.tail.empty()) router_->RefuseStampedRounds();
    group.tail.FailAll([this](GroupWait wait) {
      IsPlanted(DriverBug::kDoubtTakenForSuccess) ? state_->replies.Met(wait)
                                                  : state_->replies.Failed(wait);
    });
  }
  state_->post.Send({ToConsensus::Kind::kStopped, partition, group.term, group.proposed, {}});
}

void ShardRoles::TakeMap(ClusterMap map) {
  AnnounceSwitches(state_->map(), map, state_->services().pubsub);
  // Requests for a partition that has just lost its leader wait for the next one.
  state_->groups.TakeMap(std::move(map), [this](PartitionId partition) {
    if (&state_->Of(partition) != state_) return;
    const bool is_transfer_target = state_->map().PrimaryOf(partition) != ClusterMap::kNobody;
    state_->groups.paused().Pause(
        partition, EndOfPause(*state_, is_transfer_target ? kKnownTransferTargetUs : kPauseUs));
  });
  state_->copy_reads.SetDistance(state_->map().distance_us);
  state_->ended_waits.EndTimed();
  state_->available.NoteClusterMap();
}

void ShardRoles::EndListening(PartitionId partition, Loss loss) {
  const Services& services = state_->services();
  const auto is_there = [&](std::string_view key) {
    return state_->keyspace().Ref(key).partition == partition;
  };
  for (Session* session : services.process->blocking->WaitingForAny(is_there)) {
    if (loss == Loss::kDeposed && !state_->parts.forwards && !session->standalone) {
      services.dispatcher->EndWait(*session, kWaitOver);
      continue;
    }
    // Like a new command, the blocked one waits until the next leader is known, and then gets MOVED
    // or is forwarded.
    const std::unique_ptr<BlockedCommand> blocked = services.process->blocking->Remove(*session);
    session->reply_mode = blocked->reply_mode;
    if (blocked->stamp.has_value())
      blocked->args.emplace(blocked->args.begin(), WordOf(*blocked->stamp));
    ClusterPartOf(*session, state_->parts).again = std::move(blocked->args);
    services.outbox->NoteOutput(*session);
  }
  state_->keyspace().watches().NoteChangeOf(is_there);
  services.process->tracking->InvalidateIf(is_there);
  for (const Services* shard : services.process->shards) shard->pubsub->EndShardChannels(is_there);
}

void ShardRoles::FlushForOther(PartitionId partition, Term term, UnitNumber number,
                               std::optional<DbIndex> db) {
  const Services& services = state_->services();
  Keyspace& keyspace = state_->keyspace();
  const LocalGroup& group = state_->GroupOf(partition);
  const bool may_flush = &state_->Of(partition) == state_ && group.leading && group.term == term &&
                         !state_->groups.paused().Has(partition) && !state_->locks.Has(partition) &&
                         !keyspace.locks().locks_keys() && services.process->gate.busy.empty() &&
                         !services.process->pause.ActiveAt(state_->shard().now()) &&
                         db.value_or(DbIndex()).value() < state_->parts.options->command.databases;
  if (state_->locks.Has(partition)) KeyLeases::Suspend(*state_);
  if (may_flush) {
    keyspace.pools().NoteCleared(db, partition);
    keyspace.packing().NoteCleared(db);
    for (const DbIndex flushed : db ? std::vector{*db} : keyspace.NonEmptyDatabases()) {
      keyspace.partitions().Flush(flushed, partition);
    }
    const std::array<std::string_view, 1> args = {db ? "FLUSHDB" : "FLUSHALL"};
    services.feed->EmitUnit(
        {.db = db.value_or(DbIndex()), .args = args, .events = {}, .only = partition});
    services.process->tracking->InvalidateIf(
        [&](std::string_view key) { return keyspace.Ref(key).partition == partition; });
    services.dispatcher->ServeGone();
  }
  state_->post.Send({ToConsensus::Kind::kFlushed, partition, may_flush ? term : Term(), number});
}

}  // namespace torc::cluster
