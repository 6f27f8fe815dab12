#include "node/groups/shard_inbox.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/log.h"
#include "command/observers/process_totals.h"
#include "node/driver_bug.h"
#include "store/tier/keyspace_tier.h"

namespace torc::cluster {

ShardInbox::ShardInbox(ShardState* state, Parts parts)
    : state_(state),
      parts_(parts),
      copies_ear_(state->services().process->tracking, &state->copy_shard->feed(),
                  &state->services()) {
  TrackingTable* const tracking = state_->services().process->tracking;
  state_->copy_shard->services().process->tracking = tracking;
  copies_ear_.HearsCopies();
  tracking->AddFeed(&copies_ear_);
}

ShardInbox::~ShardInbox() {
  state_->services().process->tracking->RemoveFeed(&copies_ear_);
}

void ShardInbox::Work() {
  if (at_checkpoint_) return;
  MessageQueue& messages = *parts_.messages;
  messages.Refill();
  const bool resumes = std::exchange(has_cold_news_, false);
  if (messages.empty() && !resumes) return;
  state_->copy_shard->BeginTurn();
  state_->copies().expiry().SuspendExpiry(true);
  const MessageQueue::Slice slice = messages.BeginSlice();
  const KeyspaceTier* const tier = state_->copies().tier();
  if (resumes) parts_.applier->Resume();
  while (MayHandleNext()) {
    const ToShard::Kind kind = messages.front().kind;
    at_checkpoint_ = kind == ToShard::Kind::kCheckpoint;
    if (at_checkpoint_) break;
    ToShard& message = messages.Pop();
    if (kind == ToShard::Kind::kApply) reads_->OnApply(message);
    if (tier != nullptr && kind == ToShard::Kind::kApply) {
      parts_.applier->ApplyWhenRead(message.partition, std::move(message.unit));
    } else {
      Handle(message);
    }
    if (messages.IsOver(slice, kind)) break;
  }
  parts_.applier->Replay();
  if (tier != nullptr) tier->reads().Submit();
  messages.EndSlice(slice);
  state_->post.HandOver();
  if (copies_ear_.has_pending()) state_->parts.run_alone([this] { copies_ear_.SendPending(); });
  if (at_checkpoint_ && state_->index() == 0)
    state_->parts.run_alone([this] { BeginCheckpoint(); });
}

bool ShardInbox::MustWait(const ToShard& message) const {
  if (awaits_seed_ || (parts_.applier->has_waiting() && parts_.applier->HoldsUp(message)))
    return true;
  const bool moves = message.kind == ToShard::Kind::kSaveSome ||
                     message.kind == ToShard::Kind::kPause ||
                     message.kind == ToShard::Kind::kFollow;
  return moves && state_->GroupOf(message.partition).leading &&
         state_->keyspace().locks().locks_keys();
}

void ShardInbox::Handle(ToShard& message) {
  const PartitionId partition = message.partition;
  if (message.kind == ToShard::Kind::kApply)
    return parts_.applier->Apply(partition, std::move(message.unit));
  if (message.kind == ToShard::Kind::kLogged) return reads_->OnLogged(message);
  parts_.applier->Replay();
  LocalGroup& group = state_->GroupOf(partition);
  Keyspace& copies = state_->copies();
  switch (message.kind) {
    case ToShard::Kind::kLeased:
      return reads_->OnLeased(message);
    case ToShard::Kind::kClear:
      state_->copy_reads.SetCurrent(partition, CopyReads::kNoCopy);
      [[fallthrough]];
    case ToShard::Kind::kInstall:
      return parts_.applier->Install(partition, message.loaded.get());
    case ToShard::Kind::kLead:
      return parts_.roles->Lead(partition, message.term);
    case ToShard::Kind::kMoveToShard:
      return parts_.thread_moves->Add(partition, message.number);
    case ToShard::Kind::kPause:
      parts_.thread_moves->GiveUp(partition);
      return parts_.roles->Pause(partition, message.number);
    case ToShard::Kind::kResume:
      parts_.thread_moves->GiveUp(partition);
      return parts_.roles->Resume(partition);
    case ToShard::Kind::kFollow:
      parts_.thread_moves->GiveUp(partition);
      return parts_.roles->Follow(partition);
    case ToShard::Kind::kUndoAfter:
      TORC_CHECK(!group.leading, "nothing is taken back while the shard leads");
      state_->saver.GiveUp(partition);
      if (message.number < group.proposed) group.ForgetHandedInterests();
      if (IsPlanted(DriverBug::kUndoSkipped)) return group.tail.Commit(UINT64_MAX, &copies);
      if (message.committed_parts > 0)
        group.units = AssembleFirst(group.tail.OldestParts(), message.committed_parts);
      return group.tail.UndoAfter(message.number, &copies);
    case ToShard::Kind::kCommitted:
      group.committed_index = message.index;
      return Commit(partition, message.number);
    case ToShard::Kind::kKeptByAll:
      return group.tail.ReleaseAll(message.number,
                                   [this](GroupWait wait) { state_->replies.Met(wait); });
    case ToShard::Kind::kReadsDone:
      return group.tail.ReleaseReads(message.number,
                                     [this](GroupWait wait) { state_->replies.Met(wait); });
    case ToShard::Kind::kSaveSome:
    case ToShard::Kind::kSaveNoMore:
      return state_->saver.Handle(message, group.units, state_->parts.options->eviction.policy);
    case ToShard::Kind::kCurrent:
      return state_->copy_reads.SetCurrent(partition, message.number == 0
                                                          ? CopyReads::kAgeUnknown
                                                          : static_cast<int64_t>(message.number));
    case ToShard::Kind::kFlush:
      return state_->parts.run_alone(
          [=, this, term = message.term, number = message.number, db = message.db] {
            parts_.roles->FlushForOther(partition, term, number, db);
          });
    default:
      return HandleForNode(message);
  }
}

void ShardInbox::HandleForNode(ToShard& message) {
  switch (message.kind) {
    case ToShard::Kind::kRoom:
      return parts_.shared_eviction->Allow(NodeId(message.term.value()),
                                           static_cast<int64_t>(message.number), state_->now());
    case ToShard::Kind::kMessage:
      state_->shared().messages_in.Remove(message.payloads[0].size() + message.payloads[1].size());
      PublishToAll(state_->services(),
                   message.number == 0 ? ChannelKind::kChannel : ChannelKind::kShardChannel,
                   message.payloads[0], message.payloads[1]);
      return;
    case ToShard::Kind::kText:
      return state_->parts.run_alone([this, change = std::move(*message.change)] {
        parts_.metadata->FollowText(change, ShardMetadata::When::kRunning);
      });
    case ToShard::Kind::kTextLocked:
      return state_->parts.run_alone([this, shard = message.term.value(), ticket = message.number] {
        parts_.metadata->GrantLock(shard, ticket);
      });
    case ToShard::Kind::kTextKept:
      state_->shared().text_kept_at_us = state_->now().value();
      return parts_.metadata->EndTexts(message.number, true);
    case ToShard::Kind::kTextFailed:
      return parts_.metadata->EndTexts(message.number, false);
    case ToShard::Kind::kMayWrite:
      return state_->ended_waits.End({WaitCause::kMemory});
    case ToShard::Kind::kMayPublish:
      return state_->ended_waits.End({WaitCause::kMessages});
    case ToShard::Kind::kSeed:
      awaits_seed_ = true;
      return state_->parts.run_alone([this, seed = message.number] { AdoptSeed(seed); });
    case ToShard::Kind::kCall:
      for (const std::string& bytes : message.payloads)
        parts_.calls->link().Receive(NodeId(message.number), bytes);
      return;
    case ToShard::Kind::kFlushDone:
      return state_->ended_waits.End({WaitCause::kCopies});
    case ToShard::Kind::kClusterMap:
      return parts_.roles->TakeMap(std::move(*message.cluster_map));
    default:
      TORC_CHECK(false, "a message about a partition, or a checkpoint, is handled before");
  }
}

void ShardInbox::Commit(PartitionId partition, UnitNumber number) {
  LocalGroup& group = state_->GroupOf(partition);
  group.committed = std::max(group.committed, number);
  reads_->OnCommitted(partition, number);
  group.tail.Commit(number, &state_->keyspace());
  parts_.calls->events().Commit(partition, number);
  group.tail.ReleaseUnits(number, [this](GroupWait wait) { state_->replies.Met(wait); });
}

std::vector<Keyspace*> ShardInbox::AllKeyspaces() const {
  std::vector<Keyspace*> all;
  for (const ShardState* shard : state_->shards())
    all.insert(all.end(), {&shard->keyspace(), &shard->copies()});
  return all;
}

// The checkpoint contains each shard's messages before kCheckpoint, and the units that it proposed before
// its kCheckpointBegan.
void ShardInbox::BeginCheckpoint() {
  for (ShardInbox* peer : peers_) {
    // The first shard's kCheckpoint is sent last, so the other shards already have theirs.
    while (!peer->at_checkpoint_) {
      peer->Work();
      if (peer->at_checkpoint_ || peer->parts_.messages->empty()) continue;
      checkpoint_waits_ = true;
      return;
    }
  }
  const ToShard& asked = parts_.messages->front();
  const UnitNumber number = asked.number;
  const bool begun = parts_.upkeep->BeginCheckpoint(AllKeyspaces(), asked.payloads[0], number);
  for (ShardInbox* peer : peers_) {
    peer->at_checkpoint_ = false;
    peer->parts_.messages->Pop();
    peer->parts_.messages->NoteHandled();
    peer->state_->post.Send({.kind = ToConsensus::Kind::kCheckpointBegan,
                             .number = number,
                             .payload = begun ? "" : "another snapshot is under way"});
    peer->state_->post.HandOver();
  }
  // Messages after the request have waited, and replies may depend on them.
  for (ShardInbox* peer : peers_) state_->RunAt(peer->state_->index(), [peer] { peer->Work(); });
}

// A node learns the seed before it gets any key. If it has keys anyway, it keeps its own seed.
void ShardInbox::AdoptSeed(uint64_t seed) {
  awaits_seed_ = false;
  KeyspaceOptions& options = state_->parts.options->keyspace;
  const std::vector<Keyspace*> all = AllKeyspaces();
  const auto is_empty = [](const Keyspace* keyspace) {
    return keyspace->NonEmptyDatabases().empty();
  };
  if (!options.shares_seed && std::ranges::all_of(all, is_empty)) {
    options.hash_seed = options.limits.hash_seed = seed;
    options.shares_seed = true;
    // Empty tables have a seed, too.
    for (Keyspace* keyspace : all) {
      for (uint32_t db = 0; db < DatabasesOfNode(state_->parts.options->command); ++db) {
        keyspace->Flush(DbIndex(db), Keyspace::FlushMode::kNow);
      }
    }
  }
  peers_.first().parts_.upkeep->EveryTick();
  state_->shared().awaits_seed = false;
}

// --- Recovery

Status ShardInbox::LoadBase(const std::string& path, DamagedKeys damaged) {
  uint64_t lost_count = 0;
  TORC_RETURN_IF_ERROR(LoadCheckpoint(
      state_->parts.disk, path, state_->copy_shard->services(),
      [this](PartitionId partition) -> Keyspace& { return state_->Of(partition).copies(); },
      state_->parts.open_archive, damaged == DamagedKeys::kLeaveOut ? &lost_count : nullptr));
  if (lost_count == 0) return Status::Ok();
  Log(LogLevel::kWarning,
      "Cluster: --unsafe-recover: %llu keys of the checkpoint cannot be read, and are LOST",
      static_cast<unsigned long long>(lost_count));
  state_->shared().is_base_stale = true;
  return Status::Ok();
}

void ShardInbox::Recover(ToShard message) {
  if (message.kind != ToShard::Kind::kSeed) {
    ShardInbox& owner = peers_.Of(message.partition);
    owner.Handle(message);
    // During recovery nothing else frees the data that the log drops or replaces.
    owner.state_->copies().graveyard().Reclaim(SIZE_MAX);
    if (KeyspaceTier* const tier = owner.state_->copies().tier()) {
      tier->spiller().Relieve();
      tier->spiller().WaitForDisk();
    }
    return;
  }
  state_->shared().former_leads.Recovered();  // only a member has the seed on disk
  AdoptSeed(message.number);
}

void ShardInbox::EndRecovery() {
  state_->shared().former_leads.Start(state_->NowS());
  for (ShardInbox* peer : peers_) peer->parts_.applier->Replay();
}

void ShardInbox::AwaitClusterMap() {
  for (size_t shard = 0; shard < std::min(state_->shards().size(), state_->groups.size());
       ++shard) {
    Recover({.kind = ToShard::Kind::kClusterMap,
             .partition = PartitionId(static_cast<uint16_t>(shard)),
             .cluster_map = std::make_unique<ClusterMap>()});
  }
}  // NOLINT(clang-analyzer-cplusplus.NewDeleteLeaks): the message owns it

}  // namespace torc::cluster
