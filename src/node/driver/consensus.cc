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
#include "node/driver/cluster_map.h"
#include "node/driver/messages.h"
#include "node/driver_bug.h"
#include "node/shared_seed.h"

namespace torc::cluster {
namespace {

constexpr size_t kWaitingMessagesMax = 128;
constexpr size_t kWaitingUnitBytesMax = 2048;
constexpr int64_t kMessagesWaitUs = 3'000;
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
    : parts_(std::move(parts)), messages_(parts_.shards.size()), incoming_(parts_.shards.size()) {
  for (int64_t i = 0; i < parts_.options->partitions; ++i) {
    trackers_.emplace_back(PartitionId(static_cast<uint16_t>(i)));
  }
}

Consensus::~Consensus() {
  Stop();
}

GossipNow Consensus::Now() const {
  return {BootNow(), WallClockNow()};
}

void Consensus::Main() {
  PublishClusterMap();  // of a node alone, as far as it knows
  Turn();               // the node says when it wants to hear of the time
  while (!loop_->stop_requested()) {
    loop_->RunOnce(EventLoop::Wait::kForEvent);
    Turn();
    loop_->EndTurn();
  }
}

void Consensus::Turn() {
  LookAtGate();
  const bool has_all_units = TakeMessages();
  const GossipNow now = Now();
  if (now.mono >= tick_at_) {
    tick_at_ = MonoUs(INT64_MAX);
    node_->Tick(now);
  }
  if (now.mono >= log_tick_at_) {
    log_tick_at_ = now.mono + kLogTickUs;
    log_->Tick(now.mono);
    marks_->Note(PresentEnd());
    CheckLostTails();
    LookAtLog(now.mono);
    settings_ = parts_.shared_state->settings.Get();
    parts_.shared_state->writes_given_up += lost_->Flush();
  }
  if (leave_asked_) GoOnLeaving(now);
  Drain();
  if (receiver_->Deliver(now.mono)) Drain();
  if (LookAtOperators(now)) Drain();
  if (memory_->Look(MayCompactLogs(), now.mono)) Drain();
  tick_at_ = std::min(tick_at_, memory_->due_at());
  checks_->set_read_by(parts_.shared_state->reads_by_lease ? ReadBy::kLease : ReadBy::kRound);
  while (has_all_units && checks_->busy() && checks_->Look(BootNow())) Drain();
  tick_at_ = std::min(tick_at_, flushes_->Look(now.mono));
  LookAtClocks(now);
  if (!awaiting_all_.empty()) LookAtCopies(now.mono);
  PublishRoutes(now.mono);
  LookAtAvailable();
  if (now.mono >= leases_at_) PublishLeases(now.mono);
  PumpTransfers(now.mono);
  PostMessages(now.mono);
  ArmTimer();
  // Behind the messages: when others hear who leads now, and send clients here, the shards know it.
  bus_->Flush();
  if (now.mono < release_room_at_) return;
  release_room_at_ = now.mono + kReleaseRoomUs;
  for (std::vector<ToShard>& messages : messages_) ReleaseRoom(&messages);
  for (IncomingMessages& incoming : incoming_) incoming.ReleaseRoom();
  ReleaseRoom(&touched_);
  output_ = {};
  bus_->ReleaseRoom();
  ReleaseThreadCache();
}

// Nobody waits for a unit to be applied to a copy, and to wake a shard costs as much as ten of them:
// they go with the next message that somebody does wait for.
void Consensus::PostMessages(MonoUs now) {
  const auto may_wait = [](const std::vector<ToShard>& messages) {
    return messages.size() < kWaitingMessagesMax &&
           std::ranges::all_of(messages, [](const ToShard& message) {
             return message.kind == ToShard::Kind::kApply &&
                    message.unit.size() < kWaitingUnitBytesMax;
           });
  };
  bool any_waits = false;
  // The first shard last: when it reads that a checkpoint is wanted the others have their messages.
  for (size_t shard = messages_.size(); shard-- > 0;) {
    if (messages_[shard].empty()) continue;
    if (now < post_at_ && may_wait(messages_[shard])) {
      any_waits = true;
      continue;
    }
    memory_->NotePosted(shard, messages_[shard]);
    if (parts_.shards[shard]->to_shard.Put(&messages_[shard])) parts_.shards[shard]->wake();
  }
  post_at_ = any_waits ? std::min(post_at_, now + kMessagesWaitUs) : MonoUs(INT64_MAX);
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
  const bool leads = std::any_of(trackers_.begin(), trackers_.end(),
                                 [](const ProposalTracker& tracker) { return tracker.leading(); });
  const std::vector<NodeView> nodes = node_->Nodes();
  const bool is_alone = std::none_of(nodes.begin(), nodes.end(), [this](const NodeView& view) {
    return view.id != node_->id() && view.state < MemberState::kDead;
  });
  const bool has_redirected = parts_.shared_state->has_redirected.exchange(false);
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

bool Consensus::TakeMessages() {
  const MonoUs began = BootNow();
  bool has_all = true;
  for (size_t shard = 0; shard < parts_.shards.size(); ++shard) {
    const std::span<ToConsensus> messages =
        incoming_[shard].Take(&parts_.shards[shard]->from_shard);
    if (!messages.empty()) node_->CheckFence(BootNow());
    for (size_t taken = 0, fetched = 0; taken < messages.size();) {
      if (taken == fetched) {
        fetched +=
            node_->groups().Prefetch(messages.subspan(fetched), [this](const ToConsensus& next) {
              PrefetchBytes(&trackers_[next.partition.value()], sizeof(ProposalTracker));
              next.unit.Prefetch();
              return GroupId(next.partition.value());
            });
      }
      ToConsensus& message = messages[taken++];
      ProposalTracker& tracker = trackers_[message.partition.value()];
      if (message.kind == ToConsensus::Kind::kStopped) {
        tracker.Stopped(Messages(message.partition));
        continue;
      }
      if (message.kind == ToConsensus::Kind::kPublish) {
        ForwardPublished(message.payload);
        continue;
      }
      if (message.kind > ToConsensus::Kind::kStopped) {
        TakeMade(message, shard);
        continue;
      }
      // What belongs to a term that is over is answered by kStopped.
      Replica* const replica = node_->groups().Find(GroupId(message.partition.value()));
      if (replica == nullptr || !tracker.Accepts(message.term)) continue;
      if (message.kind == ToConsensus::Kind::kPaused) {
        replica->leader_state().PausedForHandOver();
      } else if (message.kind == ToConsensus::Kind::kPropose) {
        Propose(message, replica, began);
      } else if (message.kind == ToConsensus::Kind::kAwaitAll) {
        if (!tracker.awaits_all()) awaiting_all_.push_back(message.partition);
        tracker.AwaitAll(message.number, replica->committed());
        continue;
      } else {
        Read(message, replica);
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
void Consensus::TakeMade(ToConsensus& message, size_t shard) {
  if (message.kind == ToConsensus::Kind::kSaveBegan || message.kind == ToConsensus::Kind::kSaved) {
    sender_->Take(message, BootNow());
  }
  if (message.kind == ToConsensus::Kind::kCheckpointBegan) CheckpointBegan(message, shard);
  if (message.kind == ToConsensus::Kind::kCheckpointMade) CheckpointMade(message);
  if (message.kind == ToConsensus::Kind::kCheckCopy) checks_->Check(message.partition, BootNow());
  if (message.kind == ToConsensus::Kind::kSurveyed) {
    policy_change_.OnSurveyed(message.number, std::move(message.payload));
  }
  if (message.kind == ToConsensus::Kind::kFlush || message.kind == ToConsensus::Kind::kFlushed) {
    flushes_->Take(message, BootNow());
  }
  if (message.kind == ToConsensus::Kind::kAdminRequest) Do(*message.admin_request);
  if (message.kind == ToConsensus::Kind::kText) {
    texts_.Change(std::move(*message.change), {shard, message.number}, BootNow());
    texts_epoch_ = Epoch();
  }
}

void Consensus::Propose(ToConsensus& message, Replica* replica, MonoUs now) {
  if (replica->CanPropose() != Result::kOk) {
    // It is about to lead no more: the shard hears of it, and takes the unit back.
    ProposalTracker& tracker = Tracker(replica->group());
    if (replica->role() == Role::kPrimary) {
      tracker.Committed(replica->committed(), Messages(message.partition));
    }
    tracker.Yield(Messages(message.partition));
    return;
  }
  Proposal proposal;
  proposal.token = Token(message.number << 1);
  proposal.acks = Acks::kOne;  // the tracker counts commits
  proposal.epoch = replica->membership().epoch;
  proposal.effects = std::move(message.unit);
  replica->Propose(std::move(proposal), now, node_->groups().output());
  if (!pace_.is_timing()) pace_.Time(replica->group(), replica->log().last_index(), now);
  Tracker(replica->group()).Appended(message.number, replica->log().last_index());
}

void Consensus::Read(const ToConsensus& message, Replica* replica) {
  const ReadBy by = parts_.shared_state->reads_by_lease ? ReadBy::kLease : ReadBy::kRound;
  replica->Read(Token(message.number << 1 | kIsRead), {}, by, BootNow(), node_->groups().output());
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
    for (std::vector<ToShard>& messages : messages_) {
      messages.push_back(SeedMessage(node_->topology().cluster_id(), parts_.options->secret));
    }
  }
  for (const std::string& complaint : output_.complaints) {
    Log(LogLevel::kWarning, "Cluster: %s", complaint.c_str());
  }
  Output& groups = output_.groups;
  if (groups.has_forgotten && !damage_->exists()) {
    in_doubt_ = true;
    // The replicas restrict their votes whether or not the disk takes the note.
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
  parts_.shared_state->elections_won += groups.elected.size();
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
    if (lost.replaced || !Tracker(lost.group).settled()) lost_->Add(lost.entry.payload);
  }
  for (const LostEntry& lost : output.lost) {
    Tracker(lost.group).Lost(lost.index);
    if (checkpoint_.groups.empty()) continue;
    checkpoint_.is_void |= lost.index <= checkpoint_.groups[lost.group.value()].index;
  }
  // Before anybody yields: whoever waits for what is committed has an answer.
  for (const CommitAdvance& advance : output.commits) {
    Tracker(advance.group).Committed(advance.committed, Messages(PartitionOfGroup(advance.group)));
    if (pace_.Ends(advance.group, advance.committed)) pace_.End(BootNow());
    if (!parts_.shared_state->changes.is_on()) continue;
    parts_.shared_state->changes.Follow(PartitionOfGroup(advance.group),
                                        node_->groups().Find(advance.group));
  }
  for (const StoreStep& step : output.store_steps) {
    const PartitionId partition = PartitionOfGroup(step.group);
    ProposalTracker& tracker = Tracker(step.group);
    const Replica* const replica = node_->groups().Find(step.group);
    const bool replaces =
        step.kind == StoreStep::Kind::kInstall || step.kind == StoreStep::Kind::kClear;
    checkpoint_.is_void |= replaces && checkpoint_.phase == Checkpointing::Phase::kAsked;
    auto loaded = step.kind == StoreStep::Kind::kInstall ? receiver_->Take(step.group) : nullptr;
    if (replica == nullptr && step.kind == StoreStep::Kind::kApply) continue;
    const bool leads = replica != nullptr && replica->role() == Role::kPrimary;
    if (tracker.leading() && !leads) tracker.Yield(Messages(partition));
    tracker.StoreStep(step, replica, std::move(loaded), Messages(partition));
  }
}

// A term begins for the shard when all that it has executed is committed, and not if it is about to
// end: another node that is to take over has been told that nobody is served here. Nor before it is
// known what time it is: a key that lives would be taken for expired.
void Consensus::BeginLeadership(const Replica& replica, ProposalTracker* tracker) {
  if (!clock_is_set_) return;
  if (replica.CanPropose() != Result::kOk || !replica.Established() || !tracker->settled()) return;
  tracker->Lead(replica.term(), Messages(tracker->partition()));
}

void Consensus::DoRoles(const Output& output) {
  for (const HandOver& hand_over : output.hand_overs) {
    ProposalTracker& tracker = Tracker(hand_over.group);
    Replica* const replica = node_->groups().Find(hand_over.group);
    if (replica == nullptr) continue;
    if (tracker.leading()) {
      tracker.Pause(!hand_over.stays, Messages(tracker.partition()));
    } else if (hand_over.stays) {
      // A unit that came in the middle of it had ended the term for the shard.
      BeginLeadership(*replica, &tracker);
    } else {
      replica->leader_state().PausedForHandOver();
      node_->groups().Flush(replica, BootNow());
    }
  }
  for (const GroupId group : output.yielded) {
    parts_.shared_state->SetLease(PartitionOfGroup(group), MonoUs(INT64_MIN));
    const Replica* const replica = node_->groups().Find(group);
    const bool leads = replica != nullptr && replica->role() == Role::kPrimary &&
                       replica->term() == Tracker(group).term();
    if (leads) continue;
    Tracker(group).Yield(Messages(PartitionOfGroup(group)));
  }
  const MonoUs now = BootNow();
  for (const CommitAdvance& advance : output.commits) {
    Replica* const replica = node_->groups().Find(advance.group);
    if (replica == nullptr) continue;
    Tracker(advance.group).NoteMembers(*replica, Messages(PartitionOfGroup(advance.group)));
    BeginLeadership(*replica, &Tracker(advance.group));
    CompactLog(replica, now);
  }
  CompactAllLogs(now);
}

void Consensus::DoWrites(std::vector<Write>* writes) {
  if (writes->empty()) return;
  for (const Write& write : *writes) {
    // Shards hear who has taken over as soon as a replica here does: clients wait for it.
    const auto is_no_op = [](const LogEntry& entry) { return entry.kind == LogEntry::Kind::kNoOp; };
    if (std::ranges::any_of(write.entries, is_no_op)) rerouted_.push_back(write.group);
    if (write.group == kTopologyGroup) {
      if (write.kind != Write::Kind::kInstall) continue;
      log_->AppendState(write.group, node_->topology_checkpoint());
    } else if (write.kind == Write::Kind::kEntries) {
      size_t bytes = 0;
      for (const LogEntry& entry : write.entries) bytes += sizeof(LogEntry) + entry.payload.size();
      Tracker(write.group).NoteWritten(bytes);
      memory_->NoteAppended(bytes);
    } else if (write.kind == Write::Kind::kRetire && node_->groups().Find(write.group) == nullptr) {
      // The copy has moved to another node.
      Tracker(write.group)
          .StoreStep({StoreStep::Kind::kClear, write.group, {}, {}, {}}, nullptr, nullptr,
                     Messages(PartitionOfGroup(write.group)));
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

void Consensus::DoOutcomes(const std::vector<RequestOutcome>& outcomes) {
  for (const RequestOutcome& outcome : outcomes) {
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
    PublishLease(Tracker(outcome.group));
    Messages(partition)->push_back({.kind = ToShard::Kind::kReadsDone,
                                    .partition = partition,
                                    .number = outcome.token.value() >> 1});
  }
}

void Consensus::LookAtCopies(MonoUs now) {
  std::erase_if(awaiting_all_, [&](PartitionId partition) {
    ProposalTracker& tracker = trackers_[partition.value()];
    const Replica* const replica = node_->groups().Find(GroupId(partition.value()));
    // Who leads no more has told the shard, which gives up.
    if (replica == nullptr || replica->role() != Role::kPrimary) return true;
    LogIndex kept = replica->committed();
    for (const Member& voter : replica->membership().voters) {
      if (replica->leader_state().Reachable(voter, now))
        kept = std::min(kept, *replica->leader_state().MatchOf(voter));
    }
    tracker.KeptByAll(kept, Messages(partition));
    return !tracker.awaits_all();
  });
}

void Consensus::PublishLease(const ProposalTracker& tracker) {
  if (!tracker.leading()) return;
  const Replica* const replica = node_->groups().Find(GroupId(tracker.partition().value()));
  if (replica == nullptr || replica->role() != Role::kPrimary) return;
  parts_.shared_state->SetLease(tracker.partition(), replica->leader_state().lease().until());
}

void Consensus::PublishLeases(MonoUs now) {
  leases_at_ = now + kLeasesUs;
  for (const ProposalTracker& tracker : trackers_) PublishLease(tracker);
  parts_.shared_state->link_overflows = bus_->counters().overflows + messages_dropped_;
  parts_.shared_state->frames_sent = bus_->counters().frames_out;
  parts_.shared_state->frames_received = bus_->counters().frames_in;
}

void Consensus::PublishRoutes(MonoUs now) {
  if (std::exchange(routes_changed_, false) || now >= redraw_at_) {
    PublishClusterMap();
  } else if (!rerouted_.empty()) {
    ClusterMap cluster_map = cluster_map_;
    RedrawGroups(*node_, rerouted_, &cluster_map);
    Publish(std::move(cluster_map));
    // A replica may have come to follow another primary without a word.
    redraw_at_ = std::min(redraw_at_, now + kRedrawUs);
  }
  rerouted_.clear();
  tick_at_ = std::min(tick_at_, redraw_at_);
}

void Consensus::PublishClusterMap() {
  redraw_at_ = MonoUs(INT64_MAX);
  Publish(BuildClusterMap(*node_));
}

void Consensus::Publish(ClusterMap cluster_map) {
  cluster_map.endpoint_type = settings_.cluster.endpoint_type;
  cluster_map.policy = parts_.available->policy();
  if (!cluster_map.founded) cluster_map.claims = claims_;
  for (const std::string& news : NewsOf(cluster_map_, cluster_map)) {
    Log(LogLevel::kNotice, "Cluster: %s", news.c_str());
  }
  const PlacementTable* const placement = node_->placement();
  for (const ProposalTracker& tracker : trackers_) {
    const bool is_here =
        placement != nullptr && placement->primary(tracker.partition()) == node_->id();
    parts_.shared_state->former_leads.SetPlacedHere(tracker.partition(), is_here);
  }
  const bool has_witnesses = placement != nullptr && !placement->witnesses().empty();
  if (has_witnesses != std::exchange(has_witnesses_, has_witnesses)) {
    Log(LogLevel::kNotice, "Cluster: %s",
        has_witnesses ? "a third node votes on the two copies of each key: any one node may fail"
                      : "the two copies of each key have no witness: writes need both nodes");
  }
  for (std::vector<ToShard>& messages : messages_) {
    messages.push_back({.kind = ToShard::Kind::kClusterMap,
                        .cluster_map = std::make_unique<ClusterMap>(cluster_map)});
  }
  const bool changes_health =
      cluster_map.SlotsWithoutPrimary() != cluster_map_.SlotsWithoutPrimary();
  cluster_map_ = std::move(cluster_map);
  if (changes_health) PublishHealth();
  if (cluster_map_.policy != nullptr) parts_.available->Learn(cluster_map_, keeps_deletions_);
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
