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
// How often extended leases are published to the shards; a shortened one is published at once.
constexpr int64_t kLeasesUs = 50'000;
// How long a stopping node tries to transfer its leaderships, and how often it checks on that.
constexpr int64_t kLeaveUs = 3'000'000;
constexpr int64_t kLeaveLookUs = 5'000;
// After that it keeps redirecting clients, until none has come for this long.
constexpr int64_t kStayUs = 200'000;
// A token is the number of a unit or a read, shifted left; this bit marks a read.
constexpr uint64_t kIsRead = 1;

}  // namespace

Consensus::Consensus(ConsensusParts parts)
    : context_(std::move(parts)), incoming_(context_.shards.size()) {}

MonoUs Consensus::Turn() {
  LookAtGate();
  const bool has_all_units = TakeMessages();
  const GossipNow now = context_.Now();
  if (now.mono >= context_.tick_at) {
    context_.tick_at = MonoUs(INT64_MAX);
    context_.node->Tick(now);
  }
  if (now.mono >= log_tick_at_) {
    log_tick_at_ = now.mono + kLogTickUs;
    context_.log->Tick(now.mono);
    marks_->Note(PresentEnd());
    CheckLostTails();
    compactor_.Look(std::ranges::any_of(incoming_, &IncomingMessages::has_long_unit), now.mono);
    context_.settings = context_.shared_state->settings.Get();
    context_.shared_state->writes_given_up += lost_->Flush();
  }
  if (leave_asked_) GoOnLeaving(now);
  Drain();
  if (mover_->receiver().Deliver(now.mono)) Drain();
  if (LookAtOperators(now)) Drain();
  if (mover_->memory().Look(compactor_.may_compact(), now.mono)) Drain();
  context_.TickBy(mover_->memory().due_at());
  checks_->set_read_by(context_.shared_state->reads_by_lease ? ReadBy::kLease : ReadBy::kRound);
  while (has_all_units && checks_->busy() && checks_->Look(context_.Mono())) Drain();
  context_.TickBy(flushes_->Look(now.mono));
  LookAtClocks(now);
  if (!awaiting_all_.empty()) LookAtCopies(now.mono);
  PublishRoutes(now.mono);
  available_.Turn();
  if (now.mono >= leases_at_) PublishLeases(now.mono);
  mover_->Pump(now.mono);
  txn_post_.Flush(now.mono);
  PostMessages(now.mono);
  // After the messages: by the time other nodes send clients to a new leader here, its shard knows.
  context_.bus->Flush();
  if (now.mono >= release_room_at_) ReleaseSpareRoom(now.mono);
  return context_.tick_at;
}

void Consensus::ReleaseSpareRoom(MonoUs now) {
  release_room_at_ = now + kReleaseRoomUs;
  for (std::vector<ToShard>& messages : context_.messages) ReleaseRoom(&messages);
  for (IncomingMessages& incoming : incoming_) incoming.ReleaseRoom();
  ReleaseRoom(&touched_);
  output_ = {};
  context_.bus->ReleaseRoom();
  ReleaseThreadCache();
}

// Nobody waits for a follower to apply a unit, and waking a shard costs as much as applying ten. So
// applies are held until a message comes that somebody does wait for.
void Consensus::PostMessages(MonoUs now) {
  const auto may_wait = [](const std::vector<ToShard>& messages) {
    return messages.size() < kWaitingMessagesMax &&
           std::ranges::all_of(messages, [](const ToShard& message) {
             return message.kind == ToShard::Kind::kApply &&
                    message.unit.size() < kWaitingUnitBytesMax;
           });
  };
  bool any_waits = false;
  // The first shard comes last: when it reads a checkpoint request, the others already have theirs.
  for (size_t shard = context_.messages.size(); shard-- > 0;) {
    if (context_.messages[shard].empty()) continue;
    if (now < post_at_ && may_wait(context_.messages[shard])) {
      any_waits = true;
      continue;
    }
    mover_->memory().NotePosted(shard, context_.messages[shard]);
    if (context_.shards[shard]->to_shard.Put(&context_.messages[shard]))
      context_.shards[shard]->wake();
  }
  post_at_ = any_waits ? std::min(post_at_, now + kMessagesWaitUs) : MonoUs(INT64_MAX);
  context_.TickBy(post_at_);
}

void Consensus::Leave(std::function<void()> left) {
  left_ = std::move(left);
  leave_asked_ = true;
  context_.host->Wake();
}

void Consensus::GoOnLeaving(GossipNow now) {
  if (!left_) return;
  if (leave_until_ == MonoUs(INT64_MAX)) {
    leave_until_ = now.mono + kLeaveUs;
    DescribeSelf(now);
    context_.node->Leave(now);
  }
  const bool leads = std::any_of(context_.trackers.begin(), context_.trackers.end(),
                                 [](const ProposalTracker& tracker) { return tracker.leading(); });
  const std::vector<NodeView> nodes = context_.node->Nodes();
  const bool is_alone = std::none_of(nodes.begin(), nodes.end(), [this](const NodeView& view) {
    return view.id != context_.node->id() && view.state < MemberState::kDead;
  });
  const bool has_redirected = context_.shared_state->has_redirected.exchange(false);
  const bool stays = stay_until_ != MonoUs(INT64_MAX);
  if (stays ? has_redirected : !leads) stay_until_ = now.mono + kStayUs;
  if (!is_alone && now.mono < std::min(leave_until_, stay_until_)) {
    context_.TickBy(now.mono + kLeaveLookUs);
    return;
  }
  std::exchange(left_, nullptr)();
}

// --- What shards say

bool Consensus::TakeMessages() {
  const MonoUs began = context_.Mono();
  bool has_all = true;
  for (size_t shard = 0; shard < context_.shards.size(); ++shard) {
    const std::span<ToConsensus> messages =
        incoming_[shard].Take(&context_.shards[shard]->from_shard);
    if (!messages.empty()) context_.node->CheckFence(context_.Mono());
    for (size_t taken = 0, fetched = 0; taken < messages.size();) {
      if (taken == fetched) {
        fetched += context_.node->groups().Prefetch(
            messages.subspan(fetched), [this](const ToConsensus& next) {
              PrefetchBytes(&context_.trackers[next.partition.value()], sizeof(ProposalTracker));
              next.unit.Prefetch();
              return GroupId(next.partition.value());
            });
      }
      ToConsensus& message = messages[taken++];
      ProposalTracker& tracker = context_.trackers[message.partition.value()];
      if (message.kind == ToConsensus::Kind::kStopped) {
        tracker.Stopped(context_.Messages(message.partition));
        continue;
      }
      if (message.kind == ToConsensus::Kind::kPublish) {
        ForwardPublished(message.payload);
        continue;
      }
      if (message.kind == ToConsensus::Kind::kTxn) {
        txn_post_.Take(&message);
        continue;
      }
      if (message.kind > ToConsensus::Kind::kStopped) {
        TakeMade(message, shard);
        continue;
      }
      // A message of a term that has ended is dropped; the shard's kStopped follows it.
      Replica* const replica = context_.node->groups().Find(GroupId(message.partition.value()));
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
  if (!has_all) context_.host->Wake();
  std::ranges::sort(touched_, {}, &Replica::group);  // not by address: a simulation must repeat
  touched_.erase(std::unique(touched_.begin(), touched_.end()), touched_.end());
  const MonoUs now = context_.Mono();
  for (Replica* replica : touched_) context_.node->groups().Flush(replica, now);
  touched_.clear();
  return has_all;
}

// Handles a shard's message that is not for a replica.
void Consensus::TakeMade(ToConsensus& message, size_t shard) {
  if (message.kind == ToConsensus::Kind::kSaveBegan || message.kind == ToConsensus::Kind::kSaved) {
    mover_->sender().Take(message, context_.Mono());
  }
  if (message.kind == ToConsensus::Kind::kCheckpointBegan) compactor_.OnBegan(message, shard);
  if (message.kind == ToConsensus::Kind::kCheckpointMade) compactor_.OnMade(message);
  if (message.kind == ToConsensus::Kind::kCheckCopy)
    checks_->Check(message.partition, context_.Mono());
  if (message.kind == ToConsensus::Kind::kSurveyed) {
    available_.OnSurveyed(message.number, std::move(message.payload));
  }
  if (message.kind == ToConsensus::Kind::kFlush || message.kind == ToConsensus::Kind::kFlushed) {
    flushes_->Take(message, context_.Mono());
  }
  if (message.kind == ToConsensus::Kind::kAdminRequest) Do(*message.admin_request);
  if (message.kind == ToConsensus::Kind::kText) {
    metadata_.Change(message, shard);
  }
}

void Consensus::Propose(ToConsensus& message, Replica* replica, MonoUs now) {
  if (replica->CanPropose() != Result::kOk) {
    // The replica is about to step down. The shard is told so, and undoes the unit.
    ProposalTracker& tracker = context_.Tracker(replica->group());
    if (replica->role() == Role::kPrimary) {
      tracker.Committed(replica->committed(), context_.Messages(message.partition));
    }
    tracker.Yield(context_.Messages(message.partition));
    return;
  }
  Proposal proposal;
  proposal.token = Token(message.number << 1);
  proposal.acks = Acks::kOne;  // the tracker counts commits
  proposal.epoch = replica->membership().epoch;
  proposal.effects = std::move(message.unit);
  replica->Propose(std::move(proposal), now, context_.node->groups().output());
  if (!mover_->pace().is_timing())
    mover_->pace().Time(replica->group(), replica->log().last_index(), now);
  context_.Tracker(replica->group()).Appended(message.number, replica->log().last_index());
}

void Consensus::Read(const ToConsensus& message, Replica* replica) {
  const ReadBy by = context_.shared_state->reads_by_lease ? ReadBy::kLease : ReadBy::kRound;
  replica->Read(Token(message.number << 1 | kIsRead), {}, by, context_.Mono(),
                context_.node->groups().output());
}

// --- What the node wants

void Consensus::Drain() {
  // Carrying out an output may produce another, so this repeats until there is none.
  do {
    output_.Clear();
    context_.node->TakeOutput(context_.Now(), &output_);
    DoOutput();
  } while (!output_.groups.empty() || !output_.frames.empty());
}

void Consensus::DoOutput() {
  if (output_.save_bootstrap) {
    NodeState state = context_.folder->state();
    state.cluster_id = context_.node->topology().cluster_id();
    state.bootstrap = EncodeBootstrapState(context_.node->bootstrap());
    const Status saved = context_.folder->Save(std::move(state));
    TORC_CHECK(saved.ok(), "a promise is on disk before it is given");
    PublishClusterId();
  }
  if (context_.node->founded() && !std::exchange(has_told_seed_, true)) {
    for (std::vector<ToShard>& messages : context_.messages) {
      messages.push_back(
          SeedMessage(context_.node->topology().cluster_id(), context_.options->secret));
    }
  }
  for (const std::string& complaint : output_.complaints) {
    Log(LogLevel::kWarning, "Cluster: %s", complaint.c_str());
  }
  Output& groups = output_.groups;
  if (groups.has_forgotten && !context_.damage->exists()) {
    in_doubt_ = true;
    // The replicas restrict their votes whether or not the disk takes the note.
    (void)context_.damage->Write(
        "it lacks writes that this node has acknowledged, so it is an old one");
  }
  DoStoreSteps(groups);
  DoRoles(groups);
  DoWrites(&groups.writes);
  for (const NodeFrame& frame : output_.frames) {
    // A probe behind megabytes of entries would make its node seem dead.
    const Lane lane = frame.kind == FrameKind::kGossip ? Lane::kUrgent : Lane::kUsual;
    context_.bus->Send(frame.to, frame.address, frame.kind, frame.payload, lane);
  }
  DoOutcomes(groups.outcomes);
  for (const SnapshotSend& send : groups.snapshot_sends) mover_->sender().Want(send);
  context_.shared_state->elections_won += groups.elected.size();
  context_.routes_changed |= output_.routes_changed;
  rerouted_.insert(rerouted_.end(), output_.rerouted.begin(), output_.rerouted.end());
  context_.TickBy(output_.next_tick);
  has_left_ |= output_.left && !leave_asked_;
  if (output_.identity_conflict) {
    Log(LogLevel::kWarning,
        "Another process lives under this node's identity: was its folder copied? Exiting. To make "
        "this a new node, remove its clusterdir");
    context_.host->Fail();
  }
}

void Consensus::DoStoreSteps(const Output& output) {
  for (const LostEntry& lost : output.lost) {
    // Entries that a snapshot replaces at a follower are usually in that snapshot, so they are not
    // lost.
    if (lost.replaced || !context_.Tracker(lost.group).settled()) lost_->Add(lost.entry.payload);
  }
  const auto give_up = [this](GroupId group, LogIndex first) {
    context_.Tracker(group).Lost(first);
    compactor_.NoteLost(group, first);
  };
  for (const LostEntry& lost : output.lost) give_up(lost.group, lost.index);
  // An entry without effects is not among the lost ones, but one with effects may take its place.
  for (const StoreStep& step : output.store_steps) {
    if (step.kind == StoreStep::Kind::kReload) give_up(step.group, step.first);
  }
  // Commits go out before any replica steps down, so that clients of committed units get their
  // replies.
  for (const CommitAdvance& advance : output.commits) {
    context_.Tracker(advance.group)
        .Committed(advance.committed, context_.Messages(PartitionOfGroup(advance.group)));
    if (mover_->pace().Ends(advance.group, advance.committed)) mover_->pace().End(context_.Mono());
    if (!context_.shared_state->changes.is_on()) continue;
    context_.shared_state->changes.Follow(PartitionOfGroup(advance.group),
                                          context_.node->groups().Find(advance.group));
  }
  for (const StoreStep& step : output.store_steps) {
    const PartitionId partition = PartitionOfGroup(step.group);
    ProposalTracker& tracker = context_.Tracker(step.group);
    const Replica* const replica = context_.node->groups().Find(step.group);
    const bool replaces =
        step.kind == StoreStep::Kind::kInstall || step.kind == StoreStep::Kind::kClear;
    if (replaces) compactor_.NoteReplaced();
    auto loaded =
        step.kind == StoreStep::Kind::kInstall ? mover_->receiver().Take(step.group) : nullptr;
    if (replica == nullptr && step.kind == StoreStep::Kind::kApply) continue;
    const bool leads = replica != nullptr && replica->role() == Role::kPrimary;
    if (tracker.leading() && !leads) tracker.Yield(context_.Messages(partition));
    tracker.StoreStep(step, replica, std::move(loaded), context_.Messages(partition));
  }
  for (const CommitAdvance& advance : output.commits) {
    ProposalTracker& tracker = context_.Tracker(advance.group);
    if (!tracker.is_behind()) continue;
    if (const Replica* const replica = context_.node->groups().Find(advance.group))
      tracker.ApplyCommitted(*replica, context_.Messages(tracker.partition()));
  }
}

// The shard begins to lead only when all its earlier units are settled, and not during a leadership
// transfer: the target has been told that nobody is served here. Nor before the cluster's time is
// known, or a live key could be taken for expired.
void Consensus::BeginLeadership(const Replica& replica, ProposalTracker* tracker) {
  if (!clocks_.is_set() || tracker->is_behind()) return;
  if (replica.CanPropose() != Result::kOk || !replica.Established() || !tracker->settled()) return;
  tracker->Lead(replica.term(), context_.Messages(tracker->partition()));
}

void Consensus::LookAtClocks(GossipNow now) {
  const bool was_set = clocks_.is_set();
  clocks_.Look(now);
  if (was_set || !clocks_.is_set()) return;
  // New leaders have waited for the clock.
  for (ProposalTracker& tracker : context_.trackers) {
    const Replica* const replica =
        context_.node->groups().Find(GroupId(tracker.partition().value()));
    if (replica != nullptr) BeginLeadership(*replica, &tracker);
  }
}

void Consensus::DoRoles(const Output& output) {
  for (const HandOver& hand_over : output.hand_overs) {
    ProposalTracker& tracker = context_.Tracker(hand_over.group);
    Replica* const replica = context_.node->groups().Find(hand_over.group);
    if (replica == nullptr) continue;
    if (tracker.leading()) {
      tracker.Pause(!hand_over.stays, context_.Messages(tracker.partition()));
    } else if (hand_over.stays) {
      // The transfer was given up, but a unit that came during it has ended the term for the shard.
      BeginLeadership(*replica, &tracker);
    } else {
      replica->leader_state().PausedForHandOver();
      context_.node->groups().Flush(replica, context_.Mono());
    }
  }
  for (const GroupId group : output.yielded) {
    context_.shared_state->SetLease(PartitionOfGroup(group), MonoUs(INT64_MIN));
    const Replica* const replica = context_.node->groups().Find(group);
    const bool leads = replica != nullptr && replica->role() == Role::kPrimary &&
                       replica->term() == context_.Tracker(group).term();
    if (leads) continue;
    context_.Tracker(group).Yield(context_.Messages(PartitionOfGroup(group)));
  }
  const MonoUs now = context_.Mono();
  for (const CommitAdvance& advance : output.commits) {
    Replica* const replica = context_.node->groups().Find(advance.group);
    if (replica == nullptr) continue;
    context_.Tracker(advance.group)
        .NoteMembers(*replica, context_.Messages(PartitionOfGroup(advance.group)));
    BeginLeadership(*replica, &context_.Tracker(advance.group));
    compactor_.CompactLog(replica, mover_->sender(), now);
  }
  compactor_.CompactAllLogs(mover_->sender(), now);
}

void Consensus::DoWrites(std::vector<Write>* writes) {
  if (writes->empty()) return;
  for (const Write& write : *writes) {
    // A no-op shows a new leader. The shards hear of it at once, because clients wait for it.
    const auto is_no_op = [](const LogEntry& entry) { return entry.kind == LogEntry::Kind::kNoOp; };
    if (std::ranges::any_of(write.entries, is_no_op)) rerouted_.push_back(write.group);
    if (write.group == kTopologyGroup) {
      if (write.kind != Write::Kind::kInstall) continue;
      context_.log->AppendState(write.group, context_.node->topology_checkpoint());
    } else if (write.kind == Write::Kind::kEntries) {
      size_t bytes = 0;
      for (const LogEntry& entry : write.entries) bytes += sizeof(LogEntry) + entry.payload.size();
      context_.Tracker(write.group).NoteWritten(bytes);
      mover_->memory().NoteAppended(bytes);
    } else if (write.kind == Write::Kind::kRetire &&
               context_.node->groups().Find(write.group) == nullptr) {
      // The copy has moved to another node.
      context_.Tracker(write.group)
          .StoreStep({StoreStep::Kind::kClear, write.group, {}, {}, {}}, nullptr, nullptr,
                     context_.Messages(PartitionOfGroup(write.group)));
    }
  }
  const MonoUs began = context_.Mono();
  const uint64_t position = context_.log->position();
  if (!context_.log->Append(HeldBack(*writes))) return;
  const GossipNow now = context_.Now();
  disk_watch_.NoteAppend(context_.log->position() - position, began, now.mono);
  for (const Write& write : *writes) {
    context_.node->Persisted(write.group, write.seq, context_.log->appended_level(), now);
  }
}

void Consensus::DoOutcomes(const std::vector<RequestOutcome>& outcomes) {
  for (const RequestOutcome& outcome : outcomes) {
    if ((outcome.token.value() & CopyChecks::kTokenBit) != 0) {
      checks_->OnRead(outcome);
      continue;
    }
    if (outcome.group == kTopologyGroup || (outcome.token.value() & kIsRead) == 0) continue;
    Replica* const replica = context_.node->groups().Find(outcome.group);
    if (replica == nullptr || outcome.result != Result::kOk) continue;
    if (outcome.by_lease && !replica->LeaseStillHolds(outcome.term, context_.Mono())) {
      replica->Read(outcome.token, {}, ReadBy::kRound, context_.Mono(),
                    context_.node->groups().output());
      context_.node->groups().Flush(replica, context_.Mono());
      continue;
    }
    const PartitionId partition = PartitionOfGroup(outcome.group);
    PublishLease(context_.Tracker(outcome.group));
    context_.Messages(partition)->push_back({.kind = ToShard::Kind::kReadsDone,
                                             .partition = partition,
                                             .number = outcome.token.value() >> 1});
  }
}

void Consensus::LookAtCopies(MonoUs now) {
  std::erase_if(awaiting_all_, [&](PartitionId partition) {
    ProposalTracker& tracker = context_.trackers[partition.value()];
    const Replica* const replica = context_.node->groups().Find(GroupId(partition.value()));
    // A replica that has stepped down has told the shard, which fails the waits.
    if (replica == nullptr || replica->role() != Role::kPrimary) return true;
    LogIndex kept = replica->committed();
    for (const Member& voter : replica->membership().voters) {
      if (replica->leader_state().Reachable(voter, now))
        kept = std::min(kept, *replica->leader_state().MatchOf(voter));
    }
    tracker.KeptByAll(kept, context_.Messages(partition));
    return !tracker.awaits_all();
  });
}

// A shard that has not stopped yet would take the lease for one of its former leadership.
void Consensus::PublishLease(const ProposalTracker& tracker) {
  if (!tracker.leading() || !tracker.is_told_all()) return;
  const Replica* const replica = context_.node->groups().Find(GroupId(tracker.partition().value()));
  if (replica == nullptr || replica->role() != Role::kPrimary) return;
  context_.shared_state->SetLease(tracker.partition(), replica->leader_state().lease().until());
}

void Consensus::PublishLeases(MonoUs now) {
  leases_at_ = now + kLeasesUs;
  for (const ProposalTracker& tracker : context_.trackers) PublishLease(tracker);
  context_.shared_state->link_overflows = context_.bus->counters().overflows + messages_dropped_;
  context_.shared_state->frames_sent = context_.bus->counters().frames_out;
  context_.shared_state->frames_received = context_.bus->counters().frames_in;
}

void Consensus::PublishRoutes(MonoUs now) {
  if (std::exchange(context_.routes_changed, false) || now >= redraw_at_) {
    PublishClusterMap();
  } else if (!rerouted_.empty()) {
    ClusterMap cluster_map = context_.cluster_map;
    RedrawGroups(*context_.node, rerouted_, &cluster_map);
    Publish(std::move(cluster_map));
    // A replica may have come to follow another primary without a word.
    redraw_at_ = std::min(redraw_at_, now + kRedrawUs);
  }
  rerouted_.clear();
  context_.TickBy(redraw_at_);
}

void Consensus::PublishClusterMap() {
  redraw_at_ = MonoUs(INT64_MAX);
  Publish(BuildClusterMap(*context_.node));
}

void Consensus::Publish(ClusterMap cluster_map) {
  cluster_map.endpoint_type = context_.settings.cluster.endpoint_type;
  cluster_map.master_names = context_.settings.cluster.master_names;
  cluster_map.policy = context_.available->policy();
  if (!cluster_map.founded) cluster_map.claims = claims_;
  for (const std::string& news : NewsOf(context_.cluster_map, cluster_map)) {
    Log(LogLevel::kNotice, "Cluster: %s", news.c_str());
  }
  const PlacementTable* const placement = context_.node->placement();
  for (const ProposalTracker& tracker : context_.trackers) {
    const bool is_here =
        placement != nullptr && placement->primary(tracker.partition()) == context_.node->id();
    context_.shared_state->former_leads.SetPlacedHere(tracker.partition(), is_here);
  }
  const bool has_witnesses = placement != nullptr && !placement->witnesses().empty();
  if (has_witnesses != std::exchange(has_witnesses_, has_witnesses)) {
    Log(LogLevel::kNotice, "Cluster: %s",
        has_witnesses ? "a third node votes on the two copies of each key: any one node may fail"
                      : "the two copies of each key have no witness: writes need both nodes");
  }
  for (std::vector<ToShard>& messages : context_.messages) {
    messages.push_back({.kind = ToShard::Kind::kClusterMap,
                        .cluster_map = std::make_unique<ClusterMap>(cluster_map)});
  }
  const bool changes_health =
      cluster_map.SlotsWithoutPrimary() != context_.cluster_map.SlotsWithoutPrimary();
  context_.cluster_map = std::move(cluster_map);
  if (changes_health) PublishHealth();
  if (context_.cluster_map.policy != nullptr)
    context_.available->Learn(context_.cluster_map, available_.keeps_deletions());
}

// --- BusHandler

void Consensus::OnAdmitted(NodeId from, const NodeAddress& source, FrameKind kind,
                           std::string_view payload) {
  mover_->memory().NoteHeard(from);
  context_.node->Receive(from, source, kind, payload, context_.Now());
  if (kind == FrameKind::kTransfer) mover_->OnTransfer(payload);
  if (kind == FrameKind::kForward) OnForwarded(from, payload);
}

void Consensus::OnSelf(const NodeAddress& address) {
  addresses_.OnSelf(address);
}

void Consensus::OnPeerReset(NodeId peer) {
  mover_->sender().PeerReset(peer);
  mover_->memory().NoteGone(peer);
  txn_post_.PeerReset(peer);
  context_.node->PeerReset(peer, context_.Now());
}

}  // namespace torc::cluster
