#include "node/driver/consensus.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/hash.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/prefetch.h"
#include "cluster/topology/topology_codec.h"
#include "net/clock.h"
#include "node/driver/boot_clock.h"
#include "node/driver/cluster_picture.h"
#include "node/driver/messages.h"
#include "node/driver_bug.h"
#include "node/shared_seed.h"

namespace torc::cluster {
namespace {

// A restart holds the entries behind each group's last checkpoint record in memory: of all groups
// together so many bytes, or this part of maxmemory.
constexpr size_t kUnrecordedBytesMax = size_t{32} << 20;
constexpr size_t kUnrecordedParts = 32;
constexpr size_t kUnrecordedGroupBytesMin = size_t{4} << 10;
constexpr size_t kBetweenAllRecordsBytesMin = size_t{1} << 20;
constexpr size_t kWaitingLettersMax = 128;
constexpr size_t kWaitingUnitBytesMax = 2048;
constexpr int64_t kLettersWaitUs = 3'000;
constexpr int64_t kRedrawUs = 100'000;
constexpr int64_t kLogTickUs = 100'000;
// How often shards hear of longer leases, unless they ask; of shorter ones they hear at once.
constexpr int64_t kLeasesUs = 50'000;
// Before a node that is told to stop does so without having handed over, and between two looks.
constexpr int64_t kLeaveUs = 3'000'000;
constexpr int64_t kLeaveLookUs = 5'000;
// Then who still comes here is told where to go, instead of being cut off: until for so long nobody has.
constexpr int64_t kStayUs = 200'000;
// A token is a unit's or a read's number, and this bit.
constexpr uint64_t kIsRead = 1;

}  // namespace

Consensus::Consensus(Parts parts)
    : parts_(std::move(parts)), letters_(parts_.shards.size()), incoming_(parts_.shards.size()) {
  for (int64_t i = 0; i < parts_.options->partitions; ++i) {
    desks_.emplace_back(PartitionId(static_cast<uint16_t>(i)));
  }
}

Consensus::~Consensus() {
  Stop();
}

GossipNow Consensus::Now() const {
  return {BootNow(), WallClockNow()};
}

void Consensus::Main() {
  PublishPicture();  // of a node alone, as far as it knows
  Turn();            // the node says when it wants to hear of the time
  while (!loop_->stop_requested()) {
    loop_->RunOnce(EventLoop::Wait::kForEvent);
    Turn();
    loop_->EndTurn();
  }
}

void Consensus::Turn() {
  LookAtGate();
  const bool has_all_units = TakeLetters();
  const GossipNow now = Now();
  if (now.mono >= tick_at_) {
    tick_at_ = MonoUs(INT64_MAX);
    node_->Tick(now);
  }
  if (now.mono >= log_tick_at_) {
    log_tick_at_ = now.mono + kLogTickUs;
    log_->Tick(now.mono);
    marks_->Note(PresentEnd());
    LookAtDoubt();
    LookAtLog(now.mono);
    settings_ = parts_.board->settings.Get();
    parts_.board->writes_given_up += lost_->Flush();
  }
  if (leave_asked_) GoOnLeaving(now);
  Drain();
  if (receiver_->Deliver(now.mono)) Drain();
  if (LookAtOperators(now)) Drain();
  // While a base is asked for, the log in memory must reach back to where that will begin.
  if (memory_->Look(checkpoint_.phase != Checkpointing::Phase::kAsked, now.mono)) Drain();
  tick_at_ = std::min(tick_at_, memory_->due_at());
  checks_->set_read_by(parts_.board->reads_by_lease ? ReadBy::kLease : ReadBy::kRound);
  while (has_all_units && checks_->busy() && checks_->Look(BootNow())) Drain();
  tick_at_ = std::min(tick_at_, flushes_->Look(now.mono));
  LookAtClocks(now);
  if (!awaiting_all_.empty()) LookAtCopies(now.mono);
  PublishRoutes(now.mono);
  LookAtAvailable();
  if (now.mono >= leases_at_) PublishLeases(now.mono);
  PumpTransfers(now.mono);
  PostLetters(now.mono);
  ArmTimer();
  // Behind the letters: when others hear who leads now, and send clients here, the shards know it.
  bus_->Flush();
  if (now.mono < release_room_at_) return;
  release_room_at_ = now.mono + kReleaseRoomUs;
  for (std::vector<ToShard>& letters : letters_) ReleaseRoom(&letters);
  for (IncomingLetters& incoming : incoming_) incoming.ReleaseRoom();
  ReleaseRoom(&touched_);
  output_ = {};
  bus_->ReleaseRoom();
  ReleaseThreadCache();
}

// Nobody waits for a unit to be applied to a copy, and to wake a shard costs as much as ten of them:
// they go with the next letter that somebody does wait for.
void Consensus::PostLetters(MonoUs now) {
  const auto may_wait = [](const std::vector<ToShard>& letters) {
    return letters.size() < kWaitingLettersMax &&
           std::ranges::all_of(letters, [](const ToShard& letter) {
             return letter.kind == ToShard::Kind::kApply &&
                    letter.unit.size() < kWaitingUnitBytesMax;
           });
  };
  bool any_waits = false;
  // The first shard last: when it reads that a checkpoint is wanted the others have their letters.
  for (size_t shard = letters_.size(); shard-- > 0;) {
    if (letters_[shard].empty()) continue;
    if (now < post_at_ && may_wait(letters_[shard])) {
      any_waits = true;
      continue;
    }
    memory_->NotePosted(shard, letters_[shard]);
    if (parts_.shards[shard]->to_shard.Put(&letters_[shard])) parts_.shards[shard]->wake();
  }
  post_at_ = any_waits ? std::min(post_at_, now + kLettersWaitUs) : MonoUs(INT64_MAX);
  tick_at_ = std::min(tick_at_, post_at_);
}

void Consensus::Leave(std::function<void()> left) {
  left_ = std::move(left);
  leave_asked_ = true;
  Wake();
}

void Consensus::GoOnLeaving(GossipNow now) {
  if (!left_) return;
  if (leave_until_ == MonoUs(INT64_MAX)) {
    leave_until_ = now.mono + kLeaveUs;
    DescribeSelf(now);
    node_->Leave(now);
  }
  const bool leads = std::any_of(desks_.begin(), desks_.end(),
                                 [](const GroupDesk& desk) { return desk.leading(); });
  const std::vector<NodeView> nodes = node_->Nodes();
  const bool is_alone = std::none_of(nodes.begin(), nodes.end(), [this](const NodeView& view) {
    return view.id != node_->id() && view.state < MemberState::kDead;
  });
  const bool has_redirected = parts_.board->has_redirected.exchange(false);
  const bool stays = stay_until_ != MonoUs(INT64_MAX);
  if (stays ? has_redirected : !leads) stay_until_ = now.mono + kStayUs;
  if (!is_alone && now.mono < std::min(leave_until_, stay_until_)) {
    tick_at_ = std::min(tick_at_, now.mono + kLeaveLookUs);
    return;
  }
  std::exchange(left_, nullptr)();
}

// A timer counts whole milliseconds and may come a little early: then it is started again.
void Consensus::ArmTimer() {
  if (tick_at_ == armed_for_ && tick_->active()) return;
  armed_for_ = tick_at_;
  if (tick_at_ == MonoUs(INT64_MAX)) return tick_->Stop();
  const int64_t left_us = std::max<int64_t>(tick_at_ - BootNow(), 0);
  tick_->StartOnce(static_cast<uint64_t>(left_us / 1000 + 1));
}

// --- What shards say

bool Consensus::TakeLetters() {
  const MonoUs began = BootNow();
  bool has_all = true;
  for (size_t shard = 0; shard < parts_.shards.size(); ++shard) {
    const std::span<ToConsensus> letters = incoming_[shard].Take(&parts_.shards[shard]->from_shard);
    if (!letters.empty()) node_->CheckFence(BootNow());
    for (size_t taken = 0, fetched = 0; taken < letters.size();) {
      if (taken == fetched) {
        fetched +=
            node_->groups().Prefetch(letters.subspan(fetched), [this](const ToConsensus& next) {
              PrefetchBytes(&desks_[next.partition.value()], sizeof(GroupDesk));
              next.unit.Prefetch();
              return GroupId(next.partition.value());
            });
      }
      ToConsensus& letter = letters[taken++];
      GroupDesk& desk = desks_[letter.partition.value()];
      if (letter.kind == ToConsensus::Kind::kStopped) {
        desk.Stopped(Letters(letter.partition));
        continue;
      }
      if (letter.kind == ToConsensus::Kind::kPublish) {
        ForwardPublished(letter.payload);
        continue;
      }
      if (letter.kind > ToConsensus::Kind::kStopped) {
        TakeMade(letter, shard);
        continue;
      }
      // What belongs to a reign that is over is answered by kStopped.
      Replica* const replica = node_->groups().Find(GroupId(letter.partition.value()));
      if (replica == nullptr || !desk.Accepts(letter.term)) continue;
      if (letter.kind == ToConsensus::Kind::kPaused) {
        replica->reign().PausedForHandOver();
      } else if (letter.kind == ToConsensus::Kind::kPropose) {
        Propose(letter, replica, began);
      } else if (letter.kind == ToConsensus::Kind::kAwaitAll) {
        if (!desk.awaits_all()) awaiting_all_.push_back(letter.partition);
        desk.AwaitAll(letter.number, replica->committed());
        continue;
      } else {
        Read(letter, replica);
      }
      touched_.push_back(replica);
    }
    has_all &= !incoming_[shard].has_more();
  }
  if (!has_all) loop_->Wake();
  std::sort(touched_.begin(), touched_.end());
  touched_.erase(std::unique(touched_.begin(), touched_.end()), touched_.end());
  const MonoUs now = BootNow();
  for (Replica* replica : touched_) node_->groups().Flush(replica, now);
  touched_.clear();
  return has_all;
}

// What a shard was asked to make.
void Consensus::TakeMade(ToConsensus& letter, size_t shard) {
  if (letter.kind == ToConsensus::Kind::kSaveBegan || letter.kind == ToConsensus::Kind::kSaved) {
    sender_->Take(letter, BootNow());
  }
  if (letter.kind == ToConsensus::Kind::kCheckpointBegan) CheckpointBegan(letter, shard);
  if (letter.kind == ToConsensus::Kind::kCheckpointMade) CheckpointMade(letter);
  if (letter.kind == ToConsensus::Kind::kCheckCopy) checks_->Check(letter.partition, BootNow());
  if (letter.kind == ToConsensus::Kind::kSurveyed) {
    policy_change_.OnSurveyed(letter.number, std::move(letter.payload));
  }
  if (letter.kind == ToConsensus::Kind::kFlush || letter.kind == ToConsensus::Kind::kFlushed) {
    flushes_->Take(letter, BootNow());
  }
  if (letter.kind == ToConsensus::Kind::kWish) Do(*letter.wish);
  if (letter.kind == ToConsensus::Kind::kText) {
    texts_.Change(std::move(*letter.change), {shard, letter.number}, BootNow());
    texts_epoch_ = Epoch();
  }
}

void Consensus::Propose(ToConsensus& letter, Replica* replica, MonoUs now) {
  if (replica->CanPropose() != Result::kOk) {
    // It is about to lead no more: the shard hears of it, and takes the unit back.
    GroupDesk& desk = Desk(replica->group());
    if (replica->role() == Role::kPrimary) {
      desk.Committed(replica->committed(), Letters(letter.partition));
    }
    desk.Yield(Letters(letter.partition));
    return;
  }
  Proposal proposal;
  proposal.token = Token(letter.number << 1);
  proposal.acks = Acks::kOne;  // the desk counts commits
  proposal.epoch = replica->membership().epoch;
  proposal.effects = std::move(letter.unit);
  replica->Propose(std::move(proposal), now, node_->groups().output());
  if (!pace_.is_timing()) pace_.Time(replica->group(), replica->log().last_index(), now);
  Desk(replica->group()).Appended(letter.number, replica->log().last_index());
}

void Consensus::Read(const ToConsensus& letter, Replica* replica) {
  const ReadBy by = parts_.board->reads_by_lease ? ReadBy::kLease : ReadBy::kRound;
  replica->Read(Token(letter.number << 1 | kIsRead), {}, by, BootNow(), node_->groups().output());
}

// --- What the node wants

void Consensus::Drain() {
  // What is done may make replicas answer again; it goes on until they are silent.
  do {
    output_.Clear();
    node_->TakeOutput(Now(), &output_);
    DoOutput();
  } while (!output_.groups.empty() || !output_.frames.empty());
}

void Consensus::DoOutput() {
  if (output_.save_bootstrap) {
    NodeState state = folder_->state();
    state.cluster_id = node_->topology().cluster_id();
    state.bootstrap = EncodeBootstrapState(node_->bootstrap());
    const Status saved = folder_->Save(std::move(state));
    TORC_CHECK(saved.ok(), "a promise is on disk before it is given");
    PublishClusterId();
  }
  if (node_->founded() && !std::exchange(has_told_seed_, true)) {
    for (std::vector<ToShard>& letters : letters_) {
      letters.push_back(SeedLetter(node_->topology().cluster_id(), parts_.options->secret));
    }
  }
  for (const std::string& complaint : output_.complaints) {
    Log(LogLevel::kWarning, "Cluster: %s", complaint.c_str());
  }
  Output& groups = output_.groups;
  if (groups.has_forgotten && !damage_->exists()) {
    in_doubt_ = true;
    // The replicas doubt their logs whether or not the disk takes the note.
    (void)damage_->Write("it lacks writes that this node has acknowledged, so it is an old one");
  }
  DoStoreSteps(groups);
  DoRoles(groups);
  DoWrites(&groups.writes);
  for (const NodeFrame& frame : output_.frames) {
    // A probe behind megabytes of entries would make its node seem dead.
    const Lane lane = frame.kind == FrameKind::kGossip ? Lane::kUrgent : Lane::kUsual;
    bus_->Send(frame.to, frame.address, frame.kind, frame.payload, lane);
  }
  DoOutcomes(groups.outcomes);
  for (const SnapshotSend& send : groups.snapshot_sends) sender_->Want(send);
  parts_.board->elections_won += groups.elected.size();
  routes_changed_ |= output_.routes_changed;
  rerouted_.insert(rerouted_.end(), output_.rerouted.begin(), output_.rerouted.end());
  tick_at_ = std::min(tick_at_, output_.next_tick);
  has_left_ |= output_.left && !leave_asked_;
  if (output_.identity_conflict) {
    Log(LogLevel::kWarning,
        "Another process lives under this node's identity: was its folder copied? Exiting. To make "
        "this a new node, remove its clusterdir");
    parts_.fail();
    loop_->RequestStop();
  }
}

void Consensus::DoStoreSteps(const Output& output) {
  for (const LostEntry& lost : output.lost) {
    // What a state takes the place of at a follower is in that state, as a rule.
    if (lost.replaced || !Desk(lost.group).settled()) lost_->Add(lost.entry.payload);
  }
  for (const LostEntry& lost : output.lost) {
    Desk(lost.group).Lost(lost.index);
    if (checkpoint_.groups.empty()) continue;
    checkpoint_.is_void |= lost.index <= checkpoint_.groups[lost.group.value()].index;
  }
  // Before anybody yields: whoever waits for what is agreed on has an answer.
  for (const CommitAdvance& advance : output.commits) {
    Desk(advance.group).Committed(advance.committed, Letters(PartitionOfGroup(advance.group)));
    if (pace_.Ends(advance.group, advance.committed)) pace_.End(BootNow());
    if (!parts_.board->changes.is_on()) continue;
    parts_.board->changes.Follow(PartitionOfGroup(advance.group),
                                 node_->groups().Find(advance.group));
  }
  for (const StoreStep& step : output.store_steps) {
    const PartitionId partition = PartitionOfGroup(step.group);
    GroupDesk& desk = Desk(step.group);
    const Replica* const replica = node_->groups().Find(step.group);
    const bool replaces =
        step.kind == StoreStep::Kind::kInstall || step.kind == StoreStep::Kind::kClear;
    checkpoint_.is_void |= replaces && checkpoint_.phase == Checkpointing::Phase::kAsked;
    auto loaded = step.kind == StoreStep::Kind::kInstall ? receiver_->Take(step.group) : nullptr;
    if (replica == nullptr && step.kind == StoreStep::Kind::kApply) continue;
    const bool leads = replica != nullptr && replica->role() == Role::kPrimary;
    if (desk.leading() && !leads) desk.Yield(Letters(partition));
    desk.StoreStep(step, replica, std::move(loaded), Letters(partition));
  }
}

// A reign begins for the shard when all that it has executed is agreed on, and not if it is about to
// end: another node that is to take over has been told that nobody is served here. Nor before it is
// known what time it is: a key that lives would be taken for expired.
void Consensus::BeginReign(const Replica& replica, GroupDesk* desk) {
  if (!clock_is_set_) return;
  if (replica.CanPropose() != Result::kOk || !replica.Established() || !desk->settled()) return;
  desk->Lead(replica.term(), Letters(desk->partition()));
}

void Consensus::DoRoles(const Output& output) {
  for (const HandOver& hand_over : output.hand_overs) {
    GroupDesk& desk = Desk(hand_over.group);
    Replica* const replica = node_->groups().Find(hand_over.group);
    if (replica == nullptr) continue;
    if (desk.leading()) {
      desk.Pause(!hand_over.stays, Letters(desk.partition()));
    } else if (hand_over.stays) {
      // A unit that came in the middle of it had ended the reign for the shard.
      BeginReign(*replica, &desk);
    } else {
      replica->reign().PausedForHandOver();
      node_->groups().Flush(replica, BootNow());
    }
  }
  for (const GroupId group : output.yielded) {
    parts_.board->SetLease(PartitionOfGroup(group), MonoUs(INT64_MIN));
    const Replica* const replica = node_->groups().Find(group);
    const bool leads = replica != nullptr && replica->role() == Role::kPrimary &&
                       replica->term() == Desk(group).term();
    if (leads) continue;
    Desk(group).Yield(Letters(PartitionOfGroup(group)));
  }
  const MonoUs now = BootNow();
  const size_t limit = settings_.memory_limit_bytes == 0 ? SIZE_MAX : settings_.memory_limit_bytes;
  const size_t all_unrecorded_bytes_max = std::min(kUnrecordedBytesMax, limit / kUnrecordedParts);
  const size_t unrecorded_bytes_max =
      std::max(kUnrecordedGroupBytesMin, all_unrecorded_bytes_max / desks_.size());
  // While it is asked for a base the log in memory must reach back to where that will begin.
  const bool may_cut = checkpoint_.phase != Checkpointing::Phase::kAsked;
  for (const CommitAdvance& advance : output.commits) {
    Replica* const replica = node_->groups().Find(advance.group);
    if (replica == nullptr) continue;
    Desk(advance.group).NoteMembers(*replica, Letters(PartitionOfGroup(advance.group)));
    BeginReign(*replica, &Desk(advance.group));
    if (may_cut) replica->ForgetShared(Desk(advance.group).whole_index());
    if (may_cut && !sender_->Pins(advance.group) &&
        Desk(advance.group).TakeUnrecorded(*replica, unrecorded_bytes_max)) {
      // The log on disk has all of it.
      replica->CheckpointTaken(replica->committed(), now, node_->groups().output());
    }
  }
  // An eviction is a short entry. Without a record behind it a restart would have the key beside
  // those that took its place.
  const size_t between_bytes = std::max(all_unrecorded_bytes_max, kBetweenAllRecordsBytesMin);
  if (limit == SIZE_MAX || !may_cut || log_->position() < all_recorded_at_ + between_bytes) return;
  all_recorded_at_ = log_->position();
  for (const auto& [group, replica] : node_->groups().replicas()) {
    if (group == kTopologyGroup || sender_->Pins(group)) continue;
    replica->CheckpointTaken(replica->committed(), now, node_->groups().output());
  }
}

void Consensus::DoWrites(std::vector<Write>* writes) {
  if (writes->empty()) return;
  for (const Write& write : *writes) {
    // Shards hear who has taken over as soon as a replica here does: clients wait for it.
    const auto is_reign = [](const Entry& entry) { return entry.kind == Entry::Kind::kReign; };
    if (std::ranges::any_of(write.entries, is_reign)) rerouted_.push_back(write.group);
    if (write.group == kTopologyGroup) {
      if (write.kind != Write::Kind::kInstall) continue;
      log_->AppendState(write.group, node_->topology_checkpoint());
    } else if (write.kind == Write::Kind::kEntries) {
      size_t bytes = 0;
      for (const Entry& entry : write.entries) bytes += sizeof(Entry) + entry.payload.size();
      Desk(write.group).NoteWritten(bytes);
      memory_->NoteAppended(bytes);
    } else if (write.kind == Write::Kind::kRetire && node_->groups().Find(write.group) == nullptr) {
      // The copy has moved to another node.
      Desk(write.group)
          .StoreStep({StoreStep::Kind::kClear, write.group, {}, {}, {}}, nullptr, nullptr,
                     Letters(PartitionOfGroup(write.group)));
    }
  }
  const MonoUs began = BootNow();
  const uint64_t position = log_->position();
  if (!log_->Append(HeldBack(*writes))) return;
  const GossipNow now = Now();
  disk_watch_.NoteAppend(log_->position() - position, began, now.mono);
  for (const Write& write : *writes) {
    node_->Persisted(write.group, write.seq, log_->appended_level(), now);
  }
}

void Consensus::DoOutcomes(const std::vector<Outcome>& outcomes) {
  for (const Outcome& outcome : outcomes) {
    if ((outcome.token.value() & CopyChecks::kTokenBit) != 0) {
      checks_->OnRead(outcome);
      continue;
    }
    if (outcome.group == kTopologyGroup || (outcome.token.value() & kIsRead) == 0) continue;
    Replica* const replica = node_->groups().Find(outcome.group);
    if (replica == nullptr || outcome.result != Result::kOk) continue;
    if (outcome.by_lease && !replica->LeaseStillHolds(outcome.term, BootNow())) {
      replica->Read(outcome.token, {}, ReadBy::kRound, BootNow(), node_->groups().output());
      node_->groups().Flush(replica, BootNow());
      continue;
    }
    const PartitionId partition = PartitionOfGroup(outcome.group);
    PublishLease(Desk(outcome.group));
    Letters(partition)->push_back({.kind = ToShard::Kind::kReadsDone,
                                   .partition = partition,
                                   .number = outcome.token.value() >> 1});
  }
}

void Consensus::LookAtCopies(MonoUs now) {
  std::erase_if(awaiting_all_, [&](PartitionId partition) {
    GroupDesk& desk = desks_[partition.value()];
    const Replica* const replica = node_->groups().Find(GroupId(partition.value()));
    // Who leads no more has told the shard, which gives up.
    if (replica == nullptr || replica->role() != Role::kPrimary) return true;
    LogIndex kept = replica->committed();
    for (const Member& voter : replica->membership().voters) {
      if (replica->reign().Reachable(voter, now))
        kept = std::min(kept, *replica->reign().MatchOf(voter));
    }
    desk.KeptByAll(kept, Letters(partition));
    return !desk.awaits_all();
  });
}

void Consensus::PublishLease(const GroupDesk& desk) {
  if (!desk.leading()) return;
  const Replica* const replica = node_->groups().Find(GroupId(desk.partition().value()));
  if (replica == nullptr || replica->role() != Role::kPrimary) return;
  parts_.board->SetLease(desk.partition(), replica->reign().lease().until());
}

void Consensus::PublishLeases(MonoUs now) {
  leases_at_ = now + kLeasesUs;
  for (const GroupDesk& desk : desks_) PublishLease(desk);
  parts_.board->link_overflows = bus_->counters().overflows + messages_dropped_;
  parts_.board->frames_sent = bus_->counters().frames_out;
  parts_.board->frames_received = bus_->counters().frames_in;
}

void Consensus::PublishRoutes(MonoUs now) {
  if (std::exchange(routes_changed_, false) || now >= redraw_at_) {
    PublishPicture();
  } else if (!rerouted_.empty()) {
    ClusterPicture picture = picture_;
    RedrawGroups(*node_, rerouted_, &picture);
    Publish(std::move(picture));
    // A replica may have come to follow another primary without a word.
    redraw_at_ = std::min(redraw_at_, now + kRedrawUs);
  }
  rerouted_.clear();
  tick_at_ = std::min(tick_at_, redraw_at_);
}

void Consensus::PublishPicture() {
  redraw_at_ = MonoUs(INT64_MAX);
  Publish(DrawPicture(*node_));
}

void Consensus::Publish(ClusterPicture picture) {
  picture.endpoint_type = settings_.cluster.endpoint_type;
  picture.policy = parts_.available->policy();
  if (!picture.founded) picture.claims = claims_;
  for (const std::string& news : NewsOf(picture_, picture)) {
    Log(LogLevel::kNotice, "Cluster: %s", news.c_str());
  }
  const PlacementTable* const placement = node_->placement();
  for (const GroupDesk& desk : desks_) {
    const bool is_here =
        placement != nullptr && placement->primary(desk.partition()) == node_->id();
    parts_.board->former_leads.SetPlacedHere(desk.partition(), is_here);
  }
  const bool has_witnesses = placement != nullptr && !placement->witnesses().empty();
  if (has_witnesses != std::exchange(has_witnesses_, has_witnesses)) {
    Log(LogLevel::kNotice, "Cluster: %s",
        has_witnesses ? "a third node votes on the two copies of each key: any one node may fail"
                      : "the two copies of each key have no witness: writes need both nodes");
  }
  for (std::vector<ToShard>& letters : letters_) {
    letters.push_back(
        {.kind = ToShard::Kind::kPicture, .picture = std::make_unique<ClusterPicture>(picture)});
  }
  const bool changes_health = picture.SlotsWithoutPrimary() != picture_.SlotsWithoutPrimary();
  picture_ = std::move(picture);
  if (changes_health) PublishHealth();
  if (picture_.policy != nullptr) parts_.available->Learn(picture_, keeps_deletions_);
}

// --- BusHandler

void Consensus::OnAdmitted(NodeId from, const NodeAddress& source, FrameKind kind,
                           std::string_view payload) {
  memory_->NoteHeard(from);
  if (kind == FrameKind::kTransfer) return OnTransfer(payload);
  if (kind == FrameKind::kForward) return OnForwarded(from, payload);
  node_->Receive(from, source, kind, payload, Now());
}

void Consensus::OnPeerReset(NodeId peer) {
  sender_->PeerReset(peer);
  memory_->NoteGone(peer);
  node_->PeerReset(peer, Now());
}

void Consensus::OnSelf(const NodeAddress& address) {
  for (size_t i = 0; i < listed_.size(); ++i) {
    if (listed_[i].host != address.host || listed_[i].bus_port != address.bus_port) continue;
    // A node that is listed under two names takes the first.
    if (own_place_.has_value() && *own_place_ <= i) return;
    own_place_ = i;
    NoteListedPorts(listed_[i]);
    NodeAddress own = OwnAddress();
    if (own.host.empty()) own.host = address.host;
    node_->SetAddress(own, Now());
    return node_->SetPlace(i, Now());
  }
}

}  // namespace torc::cluster
