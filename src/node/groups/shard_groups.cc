#include "node/groups/shard_groups.h"

#include <algorithm>
#include <bit>
#include <utility>

#include "base/check.h"
#include "base/log.h"
#include "base/prefetch.h"
#include "command/cluster/sentinel_view.h"
#include "command/observers/process_totals.h"
#include "host/scheduling.h"
#include "node/driver_bug.h"
#include "store/tier/keyspace_tier.h"

namespace torc::cluster {
namespace {

// The length of one slice of message handling: normally, and at most while the backlog grows.
constexpr int64_t kMessagesUs = 200;
constexpr int64_t kMessagesBehindUs = 1'000'000;
// What the rest of a turn usually takes, unless a client's command is slow.
constexpr int64_t kUsualTurnUs = 1'500;
constexpr size_t kMessagesPerLook = 16;
constexpr size_t kMessagesAhead = 8;
constexpr size_t kBacklogMessages = 5'000;

}  // namespace

ShardGroups::ShardGroups(Parts parts)
    : state_(std::move(parts)),
      copies_ear_(state_.parts.shard->services().process->tracking, &state_.copy_shard->feed(),
                  &state_.parts.shard->services()),
      checkpoint_({.snapshots = state_.parts.snapshots,
                   .disk = state_.parts.disk,
                   .queue = state_.parts.queue}) {
  TrackingTable* const tracking = state_.parts.shard->services().process->tracking;
  state_.copy_shard->services().process->tracking = tracking;
  copies_ear_.HearsCopies();
  tracking->AddFeed(&copies_ear_);
  Eviction& eviction = state_.parts.shard->eviction();
  for (LocalGroup& group : state_.groups) group.tail.Attach(&eviction.budget(), &state_.window);
  // Proposing an eviction or an expiry during a hand-over would end the term early.
  const auto is_paused = std::bind_front(&ShardGroups::IsPaused, this);
  eviction.set_spared(is_paused);
  state_.parts.shard->keyspace().expiry().set_spared(is_paused);
  state_.copy_shard->keyspace().expiry().SuspendExpiry(true);
  if (KeyspaceTier* const tier = state_.parts.shard->keyspace().tier()) {
    KeyspaceTier::Attach(
        std::make_unique<KeyspaceTier>(&state_.copies(), &state_.copy_shard->eviction(), tier));
  }
  state_.parts.shard->keyspace().partitions().SetTwin(&state_.copies());
  state_.parts.shard->keyspace().undo().SetUndo(&state_.undo);
  state_.parts.shard->feed().Add(&proposer_);
  state_.parts.shard->services().cluster = &cluster_;
  state_.parts.shard->services().cluster_router = &router_;
  if (state_.parts.shard->index() > 0) return;
  state_.parts.shard->AddBackground(this);
  EveryTick();
}

ShardGroups::~ShardGroups() {
  state_.parts.shard->RemoveBackground(this);
  state_.parts.shard->eviction().set_spared(nullptr);
  state_.parts.shard->keyspace().expiry().set_spared(nullptr);
  state_.parts.shard->eviction().set_others(nullptr);
  state_.parts.shard->services().cluster = nullptr;
  state_.parts.shard->services().cluster_router = nullptr;
  state_.parts.shard->services().cluster_version = nullptr;
  state_.parts.shard->feed().Remove(&proposer_);
  Keyspace& keyspace = state_.parts.shard->keyspace();
  keyspace.undo().Forget(state_.undo.TakeAll());
  keyspace.undo().SetUndo(nullptr);
  // A snapshot may outlive this object, so let it take over the copies that it has yet to save.
  for (size_t i = 0; i < state_.groups.size(); ++i) {
    state_.copies().partitions().DropPartition(
        state_.copies().partitions().TakePartition(PartitionId(static_cast<uint16_t>(i))));
  }
  keyspace.partitions().SetTwin(nullptr);
  for (LocalGroup& group : state_.groups) group.tail.Commit(UINT64_MAX, &keyspace);
  state_.parts.shard->services().process->tracking->RemoveFeed(&copies_ear_);
}

void ShardGroups::Join(std::vector<ShardGroups*> shards) {
  shards_ = std::move(shards);
  state_.shards.clear();
  for (ShardGroups* shard : shards_) state_.shards.push_back(&shard->state_);
  for (size_t i = 0; i < state_.owners.size(); ++i)
    state_.owners[i] =
        state_.shards[ShardOf(PartitionId(static_cast<uint16_t>(i)), shards_.size())];
  const auto join = [this](const auto& part_of) {
    std::vector<decltype(part_of(*this))> parts;
    for (ShardGroups* shard : shards_) parts.push_back(part_of(*shard));
    part_of(*this)->peers().Join(std::move(parts));
  };
  join([](ShardGroups& shard) { return &shard.metadata_; });
  join([](ShardGroups& shard) { return &shard.router_; });
  join([](ShardGroups& shard) { return &shard.cluster_; });
  join([](ShardGroups& shard) { return &shard.reads_; });
  join([](ShardGroups& shard) { return &shard.calls_.link(); });
  join([](ShardGroups& shard) { return &shard.calls_.events(); });
  join([](ShardGroups& shard) { return &shard.calls_.listeners(); });
}

// --- Messages

bool ShardGroups::BeginTurn(bool has_cold_news) {
  if (has_cold_news) {
    has_cold_news_ = true;
    state_.saver.NoteColdReads();
    calls_.participant().NoteColdReads();
  }
  std::unique_ptr<SlotFigures>& slots = state_.parts.shard->services().stats->slots;
  const bool counts_slots = state_.parts.counts_slots != nullptr && *state_.parts.counts_slots;
  if (counts_slots != (slots != nullptr)) {
    slots = counts_slots ? std::make_unique<SlotFigures>() : nullptr;
  }
  HandleMessages();
  if (state_.available.Work()) calls_.participant().NoteColdReads();
  calls_.Work();
  thread_moves_.Work();
  if (std::exchange(checkpoint_waits_, false))
    state_.parts.run_alone([this] { BeginCheckpoint(); });
  return TakeRelease();
}

void ShardGroups::Drive() {
  state_.available.HandOver();
  state_.HandOver();
  wants_drive_ = state_.parts.port->driver->Drive(std::exchange(state_.has_handed_over, false));
  state_.available.NoteDriven();
  RefillMessages();
}

void ShardGroups::RefillMessages() {
  if (handled_ < messages_.size()) return;
  messages_.clear();
  handled_ = 0;
  state_.parts.port->to_shard.Take(&messages_);
}

// Clients are served between slices. If they take long, the next slice is longer too, so that the
// copies keep up. Neither time lost to other threads nor a single slow turn lengthens it.
int64_t ShardGroups::MessagesSliceUs() {
  constexpr int kSlowTurnsMin = 4;
  if (messages_cut_at_cpu_us_ == 0) return kMessagesUs;
  const int64_t others_us = ThreadCpuUs() - messages_cut_at_cpu_us_;
  const bool was_slow = others_us > kUsualTurnUs;
  slow_turns_ = static_cast<uint16_t>(slow_turns_ << 1 | (was_slow ? 1 : 0));
  if (!was_slow || std::popcount(slow_turns_) < kSlowTurnsMin) return 2 * kMessagesUs;
  return std::min(4 * others_us, kMessagesBehindUs);
}

void ShardGroups::Prefetch(const ToShard& message) const {
  PrefetchBytes(&state_.groups[message.partition.value()], sizeof(LocalGroup));
  message.unit.Prefetch();
}

void ShardGroups::HandleMessages() {
  if (at_checkpoint_) return;
  RefillMessages();
  const bool resumes = std::exchange(has_cold_news_, false);
  if (messages_.empty() && !resumes) return;
  state_.copy_shard->BeginTurn();
  state_.copy_shard->keyspace().expiry().SuspendExpiry(true);
  const MonoUs began = state_.parts.now();
  const MonoUs end = began + MessagesSliceUs();
  uint64_t taken_bytes = 0;
  const KeyspaceTier* const tier = state_.copies().tier();
  if (resumes) applier_.Resume();
  while (handled_ < messages_.size() && !at_checkpoint_ && !MustWait(messages_[handled_])) {
    if (handled_ + kMessagesAhead < messages_.size())
      Prefetch(messages_[handled_ + kMessagesAhead]);
    const ToShard::Kind kind = messages_[handled_].kind;
    at_checkpoint_ = kind == ToShard::Kind::kCheckpoint;
    taken_bytes += BacklogBytesOf(messages_[handled_]);
    if (kind == ToShard::Kind::kApply) reads_.OnApply(messages_[handled_]);
    if (tier != nullptr && kind == ToShard::Kind::kApply) {
      ToShard& message = messages_[handled_++];
      applier_.ApplyWhenRead(message.partition, std::move(message.unit));
    } else if (!at_checkpoint_) {
      Handle(messages_[handled_++]);
    }
    const bool is_quick = kind == ToShard::Kind::kApply || kind == ToShard::Kind::kCommitted ||
                          kind == ToShard::Kind::kLogged;
    if ((!is_quick || handled_ % kMessagesPerLook == 0) && state_.parts.now() > end) break;
  }
  applier_.Replay();
  if (tier != nullptr) tier->reads().Submit();
  state_.parts.port->to_shard.taken_bytes += taken_bytes;
  if (messages_.size() > handled_ + kBacklogMessages)
    state_.parts.shared_state->behind_at_us = began.value();
  const bool is_behind = handled_ < messages_.size() && messages_.size() > kBacklogMessages;
  messages_cut_at_cpu_us_ = is_behind ? ThreadCpuUs() : 0;
  // Only the mailbox's first message wakes the shard, and it may have arrived in the meantime.
  RefillMessages();
  state_.HandOver();
  if (copies_ear_.has_pending()) state_.parts.run_alone([this] { copies_ear_.SendPending(); });
  if (at_checkpoint_ && state_.parts.shard->index() == 0) {
    state_.parts.run_alone([this] { BeginCheckpoint(); });
  }
}

// Runs with all shards borrowed. The checkpoint contains each shard's messages before kCheckpoint,
// and the units that it proposed before its kCheckpointBegan.
void ShardGroups::BeginCheckpoint() {
  std::vector<Keyspace*> all;
  for (ShardGroups* groups : shards_) {
    // The first shard's kCheckpoint is sent last, so the other shards already have theirs.
    while (!groups->at_checkpoint_) {
      groups->HandleMessages();
      if (groups->at_checkpoint_ || groups->handled_ == groups->messages_.size()) continue;
      checkpoint_waits_ = true;
      return;
    }
    all.push_back(&groups->state_.parts.shard->keyspace());
    all.push_back(&groups->state_.copy_shard->keyspace());
  }
  const ToShard& asked = messages_[handled_];
  checkpoint_number_ = asked.number;
  const bool begun = checkpoint_.Begin(all, asked.payloads[0]);
  for (ShardGroups* groups : shards_) {
    groups->at_checkpoint_ = false;
    ++groups->handled_;
    groups->state_.outgoing.push_back({.kind = ToConsensus::Kind::kCheckpointBegan,
                                       .number = checkpoint_number_,
                                       .payload = begun ? "" : "another snapshot is under way"});
    groups->HandOver();
  }
  // Messages after the request have waited, and replies may depend on them.
  HandleMessages();
  for (ShardGroups* groups : shards_) {
    if (groups == this) continue;
    state_.parts.shard->services().router->Notify(groups->state_.parts.shard->index(),
                                                  [groups] { groups->HandleMessages(); });
  }
}

void ShardGroups::Handle(ToShard& message) {
  const PartitionId partition = message.partition;
  if (message.kind == ToShard::Kind::kApply)
    return applier_.Apply(partition, std::move(message.unit));
  if (message.kind == ToShard::Kind::kLogged) return reads_.OnLogged(message);
  applier_.Replay();
  LocalGroup& group = state_.GroupOf(partition);
  Keyspace& copies = state_.copy_shard->keyspace();
  switch (message.kind) {
    case ToShard::Kind::kLeased:
      return reads_.OnLeased(message);
    case ToShard::Kind::kClear:
      state_.copy_reads.SetCurrent(partition, CopyReads::kNoCopy);
      [[fallthrough]];
    case ToShard::Kind::kInstall:
      return applier_.Install(partition, message.loaded.get());
    case ToShard::Kind::kLead:
      return Lead(partition, message.term);
    case ToShard::Kind::kMoveToShard:
      return thread_moves_.Add(partition, message.number);
    case ToShard::Kind::kPause:
      thread_moves_.GiveUp(partition);
      return Pause(partition, message.number);
    case ToShard::Kind::kResume:
      thread_moves_.GiveUp(partition);
      calls_.key_leases().Reopen(partition);
      return state_.paused.Resume(partition);
    case ToShard::Kind::kFollow:
      thread_moves_.GiveUp(partition);
      return Follow(partition);
    case ToShard::Kind::kUndoAfter:
      TORC_CHECK(!group.leading, "nothing is taken back while the shard leads");
      state_.saver.GiveUp(partition);
      if (message.number < group.proposed) group.ForgetHandedInterests();
      if (IsPlanted(DriverBug::kUndoSkipped)) return group.tail.Commit(UINT64_MAX, &copies);
      if (message.committed_parts > 0)
        group.units = AssembleFirst(group.tail.OldestParts(), message.committed_parts);
      return group.tail.UndoAfter(message.number, &copies);
    case ToShard::Kind::kCommitted:
      group.committed_index = message.index;
      return Commit(partition, message.number);
    case ToShard::Kind::kKeptByAll:
      return group.tail.ReleaseAll(message.number, [this](GroupWait wait) { state_.Met(wait); });
    case ToShard::Kind::kReadsDone:
      return group.tail.ReleaseReads(message.number, [this](GroupWait wait) { state_.Met(wait); });
    case ToShard::Kind::kSave:
    case ToShard::Kind::kSaveSome:
    case ToShard::Kind::kSaveNoMore:
      return state_.saver.Handle(message, group.units, state_.parts.options->eviction.policy);
    case ToShard::Kind::kCurrent:
      return state_.copy_reads.SetCurrent(partition, message.number == 0
                                                         ? CopyReads::kAgeUnknown
                                                         : static_cast<int64_t>(message.number));
    case ToShard::Kind::kFlush:
      return state_.parts.run_alone(
          [=, this, term = message.term, number = message.number, db = message.db] {
            FlushForOther(partition, term, number, db);
          });
    default:
      return HandleForNode(message);
  }
}

void ShardGroups::HandleForNode(ToShard& message) {
  switch (message.kind) {
    case ToShard::Kind::kRoom:
      return shared_eviction_.Allow(NodeId(message.term.value()),
                                    static_cast<int64_t>(message.number), state_.parts.now());
    case ToShard::Kind::kMessage:
      return TakePublished(message.payloads);
    case ToShard::Kind::kText:
      return state_.parts.run_alone([this, change = std::move(*message.change)] {
        metadata_.FollowText(change, ShardMetadata::When::kRunning);
      });
    case ToShard::Kind::kTextLocked:
      return state_.parts.run_alone([this, shard = message.term.value(), ticket = message.number] {
        metadata_.GrantLock(shard, ticket);
      });
    case ToShard::Kind::kTextKept:
      state_.parts.shared_state->text_kept_at_us = state_.parts.now().value();
      return metadata_.EndTexts(message.number, true);
    case ToShard::Kind::kTextFailed:
      return metadata_.EndTexts(message.number, false);
    case ToShard::Kind::kMayWrite:
    case ToShard::Kind::kMayPublish:
      may_publish_ = true;
      return;
    case ToShard::Kind::kSeed:
      awaits_seed_ = true;
      return state_.parts.run_alone([this, seed = message.number] { AdoptSeed(seed); });
    case ToShard::Kind::kCall:
      for (const std::string& bytes : message.payloads)
        calls_.link().Receive(NodeId(message.number), bytes);
      return;
    case ToShard::Kind::kFlushDone:
      return state_.copy_reads.NoteNews();
    case ToShard::Kind::kClusterMap:
      AnnounceSwitches(state_.cluster_map, *message.cluster_map,
                       state_.parts.shard->services().pubsub);
      state_.cluster_map = std::move(*message.cluster_map);
      // Other shards rely on this order: pause, count, resume (CallRouter::JudgeNotLed).
      AwaitPrimaries();
      if (!state_.cluster_map.primaries.empty()) ++state_.cluster_map_count;
      state_.copy_reads.SetDistance(state_.cluster_map.distance_us);
      if (state_.copy_reads.waiting()) state_.copy_reads.NoteNews();
      state_.available.NoteClusterMap();
      ++state_.role_changes;
      return state_.paused.ResumeIf([this](PartitionId of) {
        return !state_.GroupOf(of).leading && state_.PrimaryElsewhere(of);
      });
    default:
      TORC_CHECK(false, "a message about a partition, or a checkpoint, is handled before");
  }
}

void ShardGroups::AwaitClusterMap() {
  for (size_t shard = 0; shard < std::min(shards_.size(), state_.groups.size()); ++shard) {
    Recover({.kind = ToShard::Kind::kClusterMap,
             .partition = PartitionId(static_cast<uint16_t>(shard)),
             .cluster_map = std::make_unique<ClusterMap>()});
  }
}  // NOLINT(clang-analyzer-cplusplus.NewDeleteLeaks): the message owns it

void ShardGroups::Recover(ToShard message) {
  if (message.kind != ToShard::Kind::kSeed) {
    ShardGroups& owner = *shards_[ShardOf(message.partition, shards_.size())];
    owner.Handle(message);
    // During recovery nothing else frees the data that the log drops or replaces.
    owner.copies().graveyard().Reclaim(SIZE_MAX);
    if (KeyspaceTier* const tier = owner.copies().tier()) {
      tier->spiller().Relieve();
      tier->spiller().WaitForDisk();
    }
    return;
  }
  state_.parts.shared_state->former_leads.Recovered();  // only a member has the seed on disk
  AdoptSeed(message.number);
}

void ShardGroups::EndRecovery() {
  state_.parts.shared_state->former_leads.Start(state_.NowS());
  for (ShardGroups* groups : shards_) groups->applier_.Replay();
}

// A node learns the seed before it gets any key. If it has keys anyway, it keeps its own seed.
void ShardGroups::AdoptSeed(uint64_t seed) {
  awaits_seed_ = false;
  KeyspaceOptions& options = state_.parts.options->keyspace;
  std::vector<Keyspace*> all;
  for (ShardGroups* groups : shards_) {
    all.insert(all.end(), {&groups->state_.parts.shard->keyspace(), &groups->copies()});
  }
  const auto is_empty = [](const Keyspace* keyspace) {
    return keyspace->NonEmptyDatabases().empty();
  };
  if (!options.shares_seed && std::ranges::all_of(all, is_empty)) {
    options.hash_seed = options.limits.hash_seed = seed;
    options.shares_seed = true;
    // Empty tables have a seed, too.
    for (Keyspace* keyspace : all) {
      for (uint32_t db = 0; db < DatabasesOfNode(state_.parts.options->command); ++db) {
        keyspace->Flush(DbIndex(db), Keyspace::FlushMode::kNow);
      }
    }
  }
  shards_.front()->EveryTick();
  state_.parts.shared_state->awaits_seed = false;
}

Status ShardGroups::LoadBase(const std::string& path, DamagedKeys damaged) {
  uint64_t lost_count = 0;
  TORC_RETURN_IF_ERROR(LoadCheckpoint(
      state_.parts.disk, path, state_.copy_shard->services(),
      [this](PartitionId partition) -> Keyspace& { return state_.Of(partition).copies(); },
      state_.parts.open_archive, damaged == DamagedKeys::kLeaveOut ? &lost_count : nullptr));
  if (lost_count == 0) return Status::Ok();
  Log(LogLevel::kWarning,
      "Cluster: --unsafe-recover: %llu keys of the checkpoint cannot be read, and are LOST",
      static_cast<unsigned long long>(lost_count));
  state_.parts.shared_state->is_base_stale = true;
  return Status::Ok();
}

void ShardGroups::Commit(PartitionId partition, UnitNumber number) {
  LocalGroup& group = state_.GroupOf(partition);
  group.committed = std::max(group.committed, number);
  reads_.OnCommitted(partition, number);
  group.tail.Commit(number, &state_.parts.shard->keyspace());
  calls_.events().Commit(partition, number);
  group.tail.ReleaseUnits(number, [this](GroupWait wait) { state_.Met(wait); });
}

// --- Several shards

void ShardGroups::EndBorrow() {
  state_.available.EndBorrow();
  state_.touched.EraseIf(
      [this](PartitionId partition) { return &state_.Of(partition) != &state_; });
  state_.ForEachHeld([](ShardState& shard) {
    if (!shard.undo.empty()) shard.parts.shard->keyspace().undo().Forget(shard.undo.TakeAll());
    shard.HandOver();
  });
}

// --- Replies

void ShardGroups::TouchUnsettled() {
  state_.ForgetSettled();
  for (const PartitionId partition : state_.unsettled) state_.touched.Add(partition);
}

uint64_t ShardGroups::EndRun(bool is_told) {
  load_.EndRun();
  state_.touched.set_has_early_read(false);
  // Drops the undo records of commands that changed nothing: their partition may move soon.
  if (!state_.undo.empty()) state_.parts.shard->keyspace().undo().Forget(state_.undo.TakeAll());
  if (is_told) TouchUnsettled();
  // Publish the setting before the reply to CONFIG SET, and before any read that depends on it.
  const bool reads_by_lease = state_.parts.options->reads_by_lease;
  if (state_.parts.shared_state->reads_by_lease != reads_by_lease)
    state_.parts.shared_state->reads_by_lease = reads_by_lease;
  if (state_.touched.list().empty() && metadata_.unawaited_count() == 0 &&
      !state_.available.awaits())
    return 0;
  const MonoUs now = state_.parts.now();
  // Without a lease the group must confirm that this node still leads. A commit is no proof: the
  // followers may have accepted the unit long before this run, and elected another leader since.
  std::vector<PartitionId> unproven;
  state_.touched.EraseIf([&](PartitionId partition) {
    const LocalGroup& group = state_.GroupOf(partition);
    const bool has_lease =
        (reads_by_lease || state_.touched.awaited(partition) == WriteCopies::kOne) &&
        state_.parts.shared_state->LeaseHolds(
            partition, IsPlanted(DriverBug::kLeaseNeverLapses) ? MonoUs(0) : now);
    if (group.leading && !has_lease) unproven.push_back(partition);
    const bool is_enough = has_lease && (state_.touched.awaited(partition) == WriteCopies::kOne ||
                                         IsPlanted(DriverBug::kReplyBeforeCommit));
    return !group.leading || group.proposed <= group.committed || is_enough;
  });
  const size_t missing = state_.touched.list().size() + unproven.size() +
                         metadata_.unawaited_count() + state_.available.CountAwaited();
  if (missing == 0) return 0;
  const uint64_t ticket = state_.waits.Open(static_cast<uint32_t>(missing));
  const GroupWait wait{state_.parts.shard->index(), ticket};
  state_.available.Hold(wait);
  for (const PartitionId partition : state_.touched.list()) {
    state_.AwaitGroup(partition, state_.touched.awaited(partition), wait);
  }
  for (const PartitionId partition : unproven) {
    ShardState& shard = state_.Of(partition);
    LocalGroup& group = state_.GroupOf(partition);
    const UnitNumber number = ++shard.last_number;
    group.tail.AwaitRead(number, wait);
    shard.outgoing.push_back({ToConsensus::Kind::kRead, partition, group.term, number, {}});
  }
  metadata_.Await(wait);
  state_.touched.Clear();
  return ticket | CommitWaits::kTicketBit;
}

// --- Pub/sub

void ShardGroups::TakePublished(const std::vector<std::string>& channel_and_message) {
  state_.parts.shared_state->messages_in.Remove(channel_and_message[0].size() +
                                                channel_and_message[1].size());
  PublishToAll(state_.parts.shard->services(), ChannelKind::kChannel, channel_and_message[0],
               channel_and_message[1]);
}

}  // namespace torc::cluster
