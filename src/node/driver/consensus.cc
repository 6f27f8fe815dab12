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

}  // namespace

Consensus::Consensus(ConsensusParts parts) : context_(std::move(parts)) {}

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
    const auto has_long_unit = [](const GroupDriver& it) { return it.incoming().has_long_unit(); };
    compactor_.Look(std::ranges::any_of(group_drivers_, has_long_unit), now.mono);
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
  for (GroupDriver& driver : group_drivers_) driver.LookAtCopies(now.mono);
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
  for (GroupDriver& driver : group_drivers_) driver.ReleaseSpareRoom();
  ReleaseRoom(&touched_);
  output_ = {};
  context_.bus->ReleaseRoom();
  ReleaseThreadCache();
}

// Nobody waits for a follower to apply a unit, and waking a shard costs as much as applying ten. So
// applies are held until a message comes that somebody does wait for.
void Consensus::PostMessages(MonoUs now) {
  bool any_waits = false;
  // The first shard comes last: when it reads a checkpoint request, the others already have theirs.
  for (size_t shard = group_drivers_.size(); shard-- > 0;) {
    GroupDriver& driver = group_drivers_[shard];
    if (!driver.has_messages()) continue;
    if (now < post_at_ && driver.MayHoldMessages()) {
      any_waits = true;
    } else {
      driver.PostMessages();
    }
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
    GroupDriver& driver = group_drivers_[shard];
    const std::span<ToConsensus> messages = driver.TakeMessages();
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
      if (!GroupDriver::IsForGroup(message)) {
        TakeForNode(message, shard);
      } else if (Replica* const replica = driver.Handle(message, began)) {
        touched_.push_back(replica);
      }
    }
    has_all &= !driver.incoming().has_more();
  }
  if (!has_all) context_.host->Wake();
  std::ranges::sort(touched_, {}, &Replica::group);  // not by address: a simulation must repeat
  touched_.erase(std::unique(touched_.begin(), touched_.end()), touched_.end());
  const MonoUs now = context_.Mono();
  for (Replica* replica : touched_) context_.node->groups().Flush(replica, now);
  touched_.clear();
  return has_all;
}

void Consensus::TakeForNode(ToConsensus& message, size_t shard) {
  if (message.kind == ToConsensus::Kind::kPublish) return ForwardPublished(message.payload);
  if (message.kind == ToConsensus::Kind::kTxn) return txn_post_.Take(&message);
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
  TellGroupDrivers(groups);
  DoWrites(&groups.writes);
  for (const NodeFrame& frame : output_.frames) {
    // A probe behind megabytes of entries would make its node seem dead.
    const Lane lane = frame.kind == FrameKind::kGossip ? Lane::kUrgent : Lane::kUsual;
    context_.bus->Send(frame.to, frame.address, frame.kind, frame.payload, lane);
  }
  DoOutcomes(groups.outcomes);
  for (const SnapshotSend& send : groups.snapshot_sends) mover_->sender().Want(send);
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

void Consensus::TellGroupDrivers(const Output& output) {
  for (const LostEntry& lost : output.lost) DriverOf(lost.group).OnLost(lost);
  for (const LostEntry& lost : output.lost) DriverOf(lost.group).GiveUp(lost.group, lost.index);
  // An entry without effects is not among the lost ones, but one with effects may take its place.
  for (const StoreStep& step : output.store_steps) {
    if (step.kind == StoreStep::Kind::kReload) DriverOf(step.group).GiveUp(step.group, step.first);
  }
  // Commits go out before any replica steps down, so that clients of committed units get their
  // replies.
  for (const CommitAdvance& advance : output.commits) DriverOf(advance.group).OnCommitted(advance);
  for (const StoreStep& step : output.store_steps) DriverOf(step.group).OnStoreStep(step);
  for (const CommitAdvance& advance : output.commits)
    DriverOf(advance.group).CatchUp(advance.group);
  for (const HandOver& hand_over : output.hand_overs)
    DriverOf(hand_over.group).OnHandOver(hand_over);
  for (const GroupId group : output.yielded) DriverOf(group).OnYielded(group);
  for (const GroupId group : output.elected) DriverOf(group).OnElected(group);
  const MonoUs now = context_.Mono();
  for (const CommitAdvance& advance : output.commits)
    DriverOf(advance.group).Settle(advance.group, now);
  compactor_.CompactAllLogs(mover_->sender(), now);
}

void Consensus::LookAtClocks(GossipNow now) {
  const bool was_set = clocks_.is_set();
  clocks_.Look(now);
  if (was_set || !clocks_.is_set()) return;
  for (GroupDriver& driver : group_drivers_) driver.BeginLeaderships();
}

void Consensus::DoWrites(std::vector<Write>* writes) {
  if (writes->empty()) return;
  for (const Write& write : *writes) {
    // A no-op shows a new leader. The shards hear of it at once, because clients wait for it.
    const auto is_no_op = [](const LogEntry& entry) { return entry.kind == LogEntry::Kind::kNoOp; };
    if (std::ranges::any_of(write.entries, is_no_op)) rerouted_.push_back(write.group);
    if (write.group != kTopologyGroup) {
      DriverOf(write.group).OnWrite(write);
    } else if (write.kind == Write::Kind::kInstall) {
      context_.log->AppendState(write.group, context_.node->topology_checkpoint());
    }
  }
  const MonoUs began = context_.Mono();
  const uint64_t position = context_.log->position();
  if (!context_.log->Append(WithPlantedDelay(*writes, context_.node->id(), started_at_, began)))
    return;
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
    } else {
      DriverOf(outcome.group).OnRead(outcome);
    }
  }
}

void Consensus::PublishLeases(MonoUs now) {
  leases_at_ = now + kLeasesUs;
  for (GroupDriver& driver : group_drivers_) driver.PublishLeases();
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
