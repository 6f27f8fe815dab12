#include "node/shard/shard_groups.h"

#include <algorithm>
#include <bit>
#include <utility>

#include "base/check.h"
#include "base/key_slot.h"
#include "base/prefetch.h"
#include "command/stats/process_totals.h"
#include "host/scheduling.h"
#include "node/driver/messages.h"
#include "node/driver_bug.h"

namespace torc::cluster {
namespace {

// How long requests wait for a hand-over, or for an election, and for the name of who has taken
// over. A replica gives up sooner.
constexpr int64_t kPauseUs = 1'000'000;
constexpr int64_t kTransferTargetUs = 500'000;
// The same when it is known who takes over: that takes seconds on a machine that is overloaded.
constexpr int64_t kKnownTransferTargetUs = 5'000'000;
// A slice of messages, and one while more and more of them wait.
constexpr int64_t kMessagesUs = 200;
constexpr int64_t kMessagesBehindUs = 1'000'000;
// Of a turn's other work, unless a client's command is slow.
constexpr int64_t kUsualTurnUs = 1'500;
constexpr size_t kMessagesPerLook = 16;
constexpr size_t kMessagesAhead = 8;
constexpr size_t kBacklogMessages = 5'000;

}  // namespace

ShardGroups::ShardGroups(Parts parts)
    : parts_(std::move(parts)),
      copies_(std::make_unique<Shard>(parts_.options, parts_.commands, parts_.types, parts_.config,
                                      parts_.clock)),
      copies_ear_(parts_.shard->services().process->tracking, &copies_->feed(),
                  &parts_.shard->services().process->exclusive),
      checkpoint_({.snapshots = parts_.snapshots, .disk = parts_.disk, .queue = parts_.queue}),
      groups_(static_cast<size_t>(parts_.options->keyspace.partition_count)),
      paused_(groups_.size()) {
  TrackingTable* const tracking = parts_.shard->services().process->tracking;
  copies_->services().process->tracking = tracking;
  tracking->AddFeed(&copies_ear_);
  Eviction& eviction = parts_.shard->eviction();
  for (Group& group : groups_) group.tail.Attach(&eviction.budget(), &window_);
  // A unit in the middle of a hand-over would end the term before its time.
  eviction.set_spared([this](PartitionId partition) { return paused_.Has(partition); });
  copies_->Welcome(replay_session_, ClientId(0));
  replay_session_.internal = true;
  replay_session_.cluster = std::make_unique<ClusterSession>(0, 0);  // commands tell a copy by it
  copies_->keyspace().SuspendExpiry(true);
  parts_.shard->keyspace().SetTwin(&copies());
  parts_.shard->keyspace().SetUndo(&undo_);
  parts_.shard->feed().Add(this);
  parts_.shard->services().cluster = this;
  if (parts_.shard->index() > 0) return;
  parts_.shard->AddBackground(this);
  EveryTick();
}

ShardGroups::~ShardGroups() {
  parts_.shard->RemoveBackground(this);
  parts_.shard->eviction().set_spared(nullptr);
  parts_.shard->services().cluster = nullptr;
  parts_.shard->feed().Remove(this);
  Keyspace& keyspace = parts_.shard->keyspace();
  keyspace.Forget(undo_.TakeAll());
  keyspace.SetUndo(nullptr);
  // A snapshot may outlive this object: it keeps what it lacks of the copies.
  for (size_t i = 0; i < groups_.size(); ++i) {
    copies().DropPartition(copies().TakePartition(PartitionId(static_cast<uint16_t>(i))));
  }
  keyspace.SetTwin(nullptr);
  for (Group& group : groups_) group.tail.Commit(UINT64_MAX, &keyspace);
  copies_->Farewell(replay_session_);
  parts_.shard->services().process->tracking->RemoveFeed(&copies_ear_);
}

// --- Messages

bool ShardGroups::BeginTurn() {
  std::unique_ptr<SlotFigures>& slots = parts_.shard->services().stats->slots;
  const bool counts_slots = parts_.counts_slots != nullptr && *parts_.counts_slots;
  if (counts_slots != (slots != nullptr)) {
    slots = counts_slots ? std::make_unique<SlotFigures>() : nullptr;
  }
  HandleMessages();
  if (std::exchange(checkpoint_waits_, false)) parts_.run_alone([this] { BeginCheckpoint(); });
  return TakeRelease();
}

void ShardGroups::RefillMessages() {
  if (handled_ < messages_.size()) return;
  messages_.clear();
  handled_ = 0;
  parts_.in->Take(&messages_);
}

// Clients are served between slices. If they take long, so does the next slice: copies must keep up.
// Time in which other threads had the core is no reason for that, nor is one slow turn among many.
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
  PrefetchBytes(&groups_[message.partition.value()], sizeof(Group));
  message.unit.Prefetch();
}

void ShardGroups::HandleMessages() {
  if (at_checkpoint_) return;
  RefillMessages();
  if (messages_.empty()) return;
  copies_->BeginTurn();
  copies_->keyspace().SuspendExpiry(true);
  const MonoUs began = parts_.now();
  const MonoUs end = began + MessagesSliceUs();
  uint64_t taken_bytes = 0;
  while (handled_ < messages_.size() && !at_checkpoint_ && !MustWait(messages_[handled_])) {
    if (handled_ + kMessagesAhead < messages_.size())
      Prefetch(messages_[handled_ + kMessagesAhead]);
    const ToShard::Kind kind = messages_[handled_].kind;
    at_checkpoint_ = kind == ToShard::Kind::kCheckpoint;
    taken_bytes += BacklogBytesOf(messages_[handled_]);
    if (!at_checkpoint_) Handle(messages_[handled_++]);
    const bool is_quick = kind == ToShard::Kind::kApply || kind == ToShard::Kind::kCommitted;
    if ((!is_quick || handled_ % kMessagesPerLook == 0) && parts_.now() > end) break;
  }
  Replay();
  parts_.in->taken_bytes += taken_bytes;
  if (messages_.size() > handled_ + kBacklogMessages)
    parts_.shared_state->behind_at_us = began.value();
  const bool is_behind = handled_ < messages_.size() && messages_.size() > kBacklogMessages;
  messages_cut_at_cpu_us_ = is_behind ? ThreadCpuUs() : 0;
  // The mailbox wakes the shard for its first message only, which may have come meanwhile.
  RefillMessages();
  HandOver();
  if (copies_ear_.has_pending()) parts_.run_alone([this] { copies_ear_.SendPending(); });
  if (at_checkpoint_ && parts_.shard->index() == 0) {
    parts_.run_alone([this] { BeginCheckpoint(); });
  }
}

// All shards are this one's. What each has read of its messages, up to the one that asks, and what
// it has proposed, up to its answer, is in the checkpoint.
void ShardGroups::BeginCheckpoint() {
  std::vector<Keyspace*> all;
  for (ShardGroups* groups : shards_) {
    // The first shard's message leaves last: the others have theirs.
    while (!groups->at_checkpoint_) {
      groups->HandleMessages();
      if (groups->at_checkpoint_ || groups->handled_ == groups->messages_.size()) continue;
      checkpoint_waits_ = true;
      return;
    }
    all.push_back(&groups->parts_.shard->keyspace());
    all.push_back(&groups->copies_->keyspace());
  }
  const ToShard& asked = messages_[handled_];
  checkpoint_number_ = asked.number;
  const bool begun = checkpoint_.Begin(all, asked.payloads[0]);
  for (ShardGroups* groups : shards_) {
    groups->at_checkpoint_ = false;
    ++groups->handled_;
    groups->outgoing_.push_back({.kind = ToConsensus::Kind::kCheckpointBegan,
                                 .number = checkpoint_number_,
                                 .payload = begun ? "" : "another snapshot is under way"});
    groups->HandOver();
  }
  // What came behind the request has waited: replies may depend on it.
  HandleMessages();
  for (ShardGroups* groups : shards_) {
    if (groups == this) continue;
    parts_.shard->services().router->Notify(groups->parts_.shard->index(),
                                            [groups] { groups->HandleMessages(); });
  }
}

void ShardGroups::Handle(ToShard& message) {
  const PartitionId partition = message.partition;
  if (message.kind == ToShard::Kind::kApply) return Apply(partition, std::move(message.unit));
  Replay();
  Group& group = GroupOf(partition);
  Keyspace& copies = copies_->keyspace();
  switch (message.kind) {
    case ToShard::Kind::kApply:
      return;  // seen to above
    case ToShard::Kind::kClear:
      copy_reads_.SetCurrent(partition, CopyReads::kNoCopy);
      [[fallthrough]];
    case ToShard::Kind::kInstall:
      return Install(partition, message.loaded.get());
    case ToShard::Kind::kLead:
      return Lead(partition, message.term);
    case ToShard::Kind::kPause:
      if (!group.leading) return;
      paused_.Pause(partition, parts_.now() + kPauseUs);
      outgoing_.push_back({ToConsensus::Kind::kPaused, partition, group.term, 0, {}});
      return;
    case ToShard::Kind::kResume:
      return paused_.Resume(partition);
    case ToShard::Kind::kFollow:
      return Follow(partition);
    case ToShard::Kind::kUndoAfter:
      TORC_CHECK(!group.leading, "nothing is taken back within a reign");
      saver_.GiveUp(partition);
      if (IsPlanted(DriverBug::kUndoSkipped)) return group.tail.Commit(UINT64_MAX, &copies);
      return group.tail.UndoAfter(message.number, &copies);
    case ToShard::Kind::kCommitted:
      return Commit(partition, message.number);
    case ToShard::Kind::kKeptByAll:
      return group.tail.ReleaseAll(message.number, [this](GroupWait wait) { Met(wait); });
    case ToShard::Kind::kReadsDone:
      return group.tail.ReleaseReads(message.number, [this](GroupWait wait) { Met(wait); });
    case ToShard::Kind::kSave:
    case ToShard::Kind::kSaveSome:
    case ToShard::Kind::kSaveNoMore:
      return saver_.Handle(message, parts_.options->eviction.policy);
    case ToShard::Kind::kCurrent:
      return copy_reads_.SetCurrent(partition, message.number == 0
                                                   ? CopyReads::kAgeUnknown
                                                   : static_cast<int64_t>(message.number));
    case ToShard::Kind::kFlush:
      return parts_.run_alone([=, this, term = message.term, number = message.number,
                               db = message.db] { FlushForOther(partition, term, number, db); });
    default:
      return HandleForNode(message);
  }
}

void ShardGroups::HandleForNode(ToShard& message) {
  switch (message.kind) {
    case ToShard::Kind::kRoom:
      return shared_eviction_.Allow(NodeId(message.term.value()),
                                    static_cast<int64_t>(message.number), parts_.now());
    case ToShard::Kind::kMessage:
      return TakeMessage(message.payloads);
    case ToShard::Kind::kText:
      return parts_.run_alone([this, change = std::move(*message.change)] { FollowText(change); });
    case ToShard::Kind::kTextKept:
      parts_.shared_state->text_kept_at_us = parts_.now().value();
      return EndTexts(message.number, true);
    case ToShard::Kind::kTextFailed:
      return EndTexts(message.number, false);
    case ToShard::Kind::kMayWrite:
    case ToShard::Kind::kMayPublish:
      may_publish_ = true;
      return;
    case ToShard::Kind::kKeysKept:
      return available_.Release([this](GroupWait wait) { Met(wait); });
    case ToShard::Kind::kSeed:
      awaits_seed_ = true;
      return parts_.run_alone([this, seed = message.number] { AdoptSeed(seed); });
    case ToShard::Kind::kFlushDone:
      return copy_reads_.NoteNews();
    case ToShard::Kind::kClusterMap:
      cluster_map_ = std::move(*message.cluster_map);
      if (!cluster_map_.primaries.empty()) ++cluster_map_count_;
      if (copy_reads_.waiting()) copy_reads_.NoteNews();
      available_.NotePolicy(parts_.shard->index(), shards_.size());
      ++role_changes_;
      paused_.ResumeIf(
          [this](PartitionId of) { return !GroupOf(of).leading && PrimaryElsewhere(of); });
      return AwaitPrimaries();
    default:
      TORC_CHECK(false, "a letter about a partition, or a checkpoint, is handled before");
  }
}

Status ShardGroups::LoadBase(const std::string& path) {
  return LoadCheckpoint(
      parts_.disk, path, copies_->services(),
      [this](PartitionId partition) -> Keyspace& { return Of(partition).copies(); });
}

void ShardGroups::Lead(PartitionId partition, Term term) {
  Group& group = GroupOf(partition);
  TORC_CHECK(!group.leading && group.tail.empty(), "a reign begins with what is committed");
  Keyspace& served = parts_.shard->keyspace();
  const size_t before_bytes = served.data_bytes();
  served.PutPartition(partition, copies_->keyspace().TakePartition(partition));
  shared_eviction_.NoteServed(static_cast<int64_t>(served.data_bytes() - before_bytes));
  parts_.shard->eviction().NoteInherited(partition);
  group.leading = true;
  ++role_changes_;
  group.term = term;
  group.first_slot = SlotsOf(partition, static_cast<int>(groups_.size())).first;
  group.committed = group.proposed;  // what an earlier term of ours had left open was given up
  group.units.Clear();
  paused_.Resume(partition);
}

void ShardGroups::Follow(PartitionId partition) {
  Group& group = GroupOf(partition);
  if (group.leading) {
    Keyspace& served = parts_.shard->keyspace();
    const size_t before_bytes = served.data_bytes();
    Keyspace::PartitionData data = served.TakePartition(partition);
    shared_eviction_.NoteServed(-static_cast<int64_t>(before_bytes - served.data_bytes()));
    parts_.shared_state->former_leads.Lost(
        partition, data.empty() ? FormerLeads::Keys::kNone : FormerLeads::Keys::kSome, NowS());
    copies_->keyspace().PutPartition(partition, std::move(data));
    copy_reads_.SetCurrent(partition, CopyReads::kAgeUnknown);
    group.leading = false;
    ++role_changes_;
    // After a hand-over there will be one, however slowly its vote comes to the disk.
    const Loss loss = paused_.Has(partition) ? Loss::kHandedOver : Loss::kDeposed;
    paused_.Pause(partition, parts_.now() + (loss == Loss::kHandedOver ? kKnownTransferTargetUs
                                                                       : kTransferTargetUs));
    parts_.run_alone([this, partition, loss] { EndListening(partition, loss); });
    group.tail.FailAll([this](GroupWait wait) { Failed(wait); });
  }
  outgoing_.push_back({ToConsensus::Kind::kStopped, partition, group.term, group.proposed, {}});
}

void ShardGroups::AwaitPrimaries() {
  for (size_t i = 0; i < groups_.size(); ++i) {
    const PartitionId partition(static_cast<uint16_t>(i));
    if (&Of(partition) != this) continue;
    const bool is_served = groups_[i].leading || PrimaryElsewhere(partition);
    const bool was_served = std::exchange(groups_[i].served, is_served);
    if (is_served || !was_served || paused_.Has(partition)) continue;
    const bool is_transfer_target = PrimaryOf(partition) != ClusterMap::kNobody;
    paused_.Pause(partition,
                  parts_.now() + (is_transfer_target ? kKnownTransferTargetUs : kPauseUs));
  }
}

void ShardGroups::Commit(PartitionId partition, UnitNumber number) {
  Group& group = GroupOf(partition);
  group.committed = std::max(group.committed, number);
  group.tail.Commit(number, &parts_.shard->keyspace());
  group.tail.ReleaseUnits(number, [this](GroupWait wait) { Met(wait); });
}

// --- Several shards

bool ShardGroups::Holds(PartitionId partition) const {
  const ShardGroups& owner = Of(partition);
  if (&owner == this) [[likely]]
    return true;
  const auto& borrowed = parts_.shard->services().borrowed_keyspaces;
  return std::find(borrowed.begin(), borrowed.end(), &owner.parts_.shard->keyspace()) !=
         borrowed.end();
}

void ShardGroups::EndBorrow() {
  touched_.EraseIf([this](PartitionId partition) { return &Of(partition) != this; });
  ForEachHeld([](ShardGroups& shard) {
    if (!shard.undo_.empty()) shard.parts_.shard->keyspace().Forget(shard.undo_.TakeAll());
    shard.HandOver();
  });
}

void ShardGroups::Met(GroupWait wait) {
  if (wait.shard == parts_.shard->index()) {
    release_ |= waits_.Met(wait.ticket);
    return;
  }
  parts_.shard->services().router->Notify(wait.shard,
                                          [to = shards_[wait.shard], wait] { to->Met(wait); });
}

void ShardGroups::Failed(GroupWait wait) {
  if (wait.shard == parts_.shard->index()) {
    waits_.Fail(wait.ticket);
    release_ = true;
    return;
  }
  parts_.shard->services().router->Notify(wait.shard,
                                          [to = shards_[wait.shard], wait] { to->Failed(wait); });
}

// --- Replies

void ShardGroups::TouchUnsettled() {
  std::erase_if(unsettled_, [this](PartitionId partition) {
    Group& group = GroupOf(partition);
    group.listed = group.leading && group.proposed > group.committed;
    return !group.listed;
  });
  for (const PartitionId partition : unsettled_) touched_.Add(partition);
}

uint64_t ShardGroups::EndRun(bool is_told) {
  // Of commands that changed nothing; what they looked at may be elsewhere soon.
  if (!undo_.empty()) parts_.shard->keyspace().Forget(undo_.TakeAll());
  if (is_told) TouchUnsettled();
  // Before the reply to CONFIG SET, and before any read that goes by it.
  const bool reads_by_lease = parts_.options->reads_by_lease;
  if (parts_.shared_state->reads_by_lease != reads_by_lease)
    parts_.shared_state->reads_by_lease = reads_by_lease;
  if (touched_.list().empty() && shared_.empty() && !available_.awaits()) return 0;
  const MonoUs now = parts_.now();
  // Without a lease the group is asked whether this node leads. That it agrees on a unit is no proof:
  // the others may have done so long before this run, and have chosen another primary since.
  std::vector<PartitionId> unproven;
  touched_.EraseIf([&](PartitionId partition) {
    const Group& group = GroupOf(partition);
    const bool has_lease = (reads_by_lease || touched_.awaited(partition) == WriteCopies::kOne) &&
                           parts_.shared_state->LeaseHolds(partition, now);
    if (group.leading && !has_lease) unproven.push_back(partition);
    const bool is_enough = has_lease && (touched_.awaited(partition) == WriteCopies::kOne ||
                                         IsPlanted(DriverBug::kReplyBeforeCommit));
    return !group.leading || group.proposed <= group.committed || is_enough;
  });
  const ShardAvailable::Awaited awaited = available_.TakeAwaited();
  const bool awaits_batch = awaited.batch != 0;
  const size_t missing =
      touched_.list().size() + unproven.size() + shared_.size() + (awaits_batch ? 1 : 0);
  if (missing == 0) return 0;
  const uint64_t ticket = waits_.Open(static_cast<uint32_t>(missing));
  const GroupWait wait{parts_.shard->index(), ticket};
  if (awaits_batch) available_.Hold(awaited, wait);
  for (const PartitionId partition : touched_.list()) {
    AwaitGroup(partition, touched_.awaited(partition), wait);
  }
  for (const PartitionId partition : unproven) {
    ShardGroups& shard = Of(partition);
    Group& group = GroupOf(partition);
    const UnitNumber number = ++shard.last_number_;
    group.tail.AwaitRead(number, wait);
    shard.outgoing_.push_back({ToConsensus::Kind::kRead, partition, group.term, number, {}});
  }
  for (const UnitNumber number : shared_) text_waits_.emplace_back(number, wait);
  touched_.Clear();
  shared_.clear();
  return ticket | CommitWaits::kTicketBit;
}

// The group has not committed its last unit yet.
void ShardGroups::AwaitGroup(PartitionId partition, WriteCopies awaited, GroupWait wait) {
  Group& group = GroupOf(partition);
  if (awaited != WriteCopies::kAll) return group.tail.AwaitUnit(group.proposed, wait);
  group.tail.AwaitAll(group.proposed, wait);
  Of(partition).outgoing_.push_back(
      {ToConsensus::Kind::kAwaitAll, partition, group.term, group.proposed, {}});
}

void ShardGroups::HoldServed(Session& session) {
  // All shards are held if there are several. Its own shard sends the reply.
  const auto is_home = [&](const ShardGroups* shard) {
    return shard->parts_.shard->services().outbox == session.outbox;
  };
  const auto home = std::find_if(shards_.begin(), shards_.end(), is_home);
  const Group& group = GroupOf(last_changed_);
  if (home == shards_.end() || !group.leading || group.proposed == group.committed) return;
  const uint64_t ticket = (*home)->waits_.Open(1);
  AwaitGroup(last_changed_, WriteCopies::kMost, {(*home)->parts_.shard->index(), ticket});
  session.replies.HoldNew(ticket | CommitWaits::kTicketBit);
}

// --- Messages

void ShardGroups::Publish(std::string_view channel, std::string_view message) {
  outgoing_.push_back(
      {.kind = ToConsensus::Kind::kPublish, .payload = EncodeMessage(channel, message)});
  parts_.shared_state->messages_out.Add(outgoing_.back().payload.size());
}

void ShardGroups::TakeMessage(const std::vector<std::string>& channel_and_message) {
  parts_.shared_state->messages_in.Remove(channel_and_message[0].size() +
                                          channel_and_message[1].size());
  PublishToAll(parts_.shard->services(), ChannelKind::kChannel, channel_and_message[0],
               channel_and_message[1]);
}

}  // namespace torc::cluster
