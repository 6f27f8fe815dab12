#include "node/consensus/consensus.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/hash.h"
#include "base/log.h"
#include "base/memory.h"
#include "cluster/topology/topology_codec.h"
#include "net/clock.h"
#include "node/shared/cluster_map.h"
#include "node/wire/messages.h"

namespace torc::cluster {
namespace {

constexpr int64_t kRedrawUs = 100'000;
constexpr int64_t kLogTickUs = 100'000;
// How often extended leases are published to the shards; a shortened one is published at once.
constexpr int64_t kLeasesUs = 50'000;
// How long a stopping node tries to transfer its leaderships, and how often it checks on that.
constexpr int64_t kLeaveUs = 3'000'000;
constexpr int64_t kLeaveLookUs = 5'000;
// After that it keeps redirecting clients, until none has come for this long.
constexpr int64_t kStayUs = 200'000;

bool HasLostTouch(const ClusterMap& before, const ClusterMap& after) {
  return std::ranges::any_of(after.nodes, [&](const ClusterNodeView& node) {
    if (!node.suspect && !node.failed) return false;
    const auto was = std::ranges::find(before.nodes, node.id, &ClusterNodeView::id);
    return was != before.nodes.end() && !was->suspect && !was->failed;
  });
}

}  // namespace

Consensus::Consensus(ConsensusParts parts) : context_(std::move(parts)) {
  context_.hold_shards = [this] { drivers_.HoldAll(); };
}

MonoUs Consensus::Turn() {
  const auto take = [this](ToConsensus& note, size_t shard) { TakeForNode(note, shard); };
  drivers_.TakeNotes(take);
  const MonoUs now = context_.Mono();
  context_.shared_state->stalls.NoteTurn(now);
  // A shard's turn must not overtake the node's output.
  if (context_.holds_shards) Drain();
  if (drivers_.StandIn(now) || IsDue(now) || context_.holds_shards) RunNode();
  available_.Turn();
  call_post_.Flush(now);
  drivers_.Release();
  PostNotes();
  context_.bus->Flush();
  return std::min({context_.tick_at, node_tick_at_, drivers_.look_at(now)});
}

bool Consensus::IsDue(MonoUs now) {
  return context_.wants_turn || drivers_.has_stale_peers() ||
         now >= std::min({context_.tick_at, node_tick_at_, log_tick_at_, leases_at_});
}

void Consensus::RunNode() {
  context_.wants_turn = false;
  drivers_.HoldAll();
  LookAtGate();
  if (drivers_.has_stale_peers()) drivers_.UpdatePeers();
  const bool follows = context_.follows_groups || checks_->busy();
  const bool has_all_units = DriveShards(follows ? Shards::kAll : Shards::kWaiting);
  const GossipNow now = context_.Now();
  if (now.mono >= std::min(context_.tick_at, node_tick_at_)) {
    context_.tick_at = MonoUs(INT64_MAX);
    context_.node->Tick(now);
  }
  if (now.mono >= log_tick_at_) {
    log_tick_at_ = now.mono + kLogTickUs;
    context_.log->Tick(now.mono);
    marks_->Note(PresentEnd());
    CheckLostTails();
    copy_watch_.Look(now.mono);
    compactor_.Look(drivers_.HasLongUnit(), now.mono);
    context_.settings = context_.shared_state->settings.Get();
    context_.shared_state->writes_given_up += lost_->Flush();
  }
  if (leave_asked_) GoOnLeaving(now);
  Drain();
  if (mover_->memory().HoldsBackSnapshots()) {
    context_.TickBy(now.mono + GroupTable::kTickUs);
  } else if (mover_->receiver().Deliver(now.mono)) {
    Drain();
  }
  if (LookAtOperators(now)) Drain();
  mover_->memory().set_idle(context_.node->groups_sleep() &&
                            context_.cluster_map.policy == nullptr);
  if (mover_->memory().Look(compactor_.may_compact(), now.mono)) Drain();
  context_.TickBy(mover_->memory().due_at());
  checks_->set_read_by(context_.shared_state->lease_trust.Holds(now.mono) ? ReadBy::kLease
                                                                          : ReadBy::kRound);
  while (has_all_units && checks_->busy() && checks_->Look(context_.Mono())) Drain();
  context_.TickBy(flushes_->Look(now.mono));
  LookAtClocks(now);
  for (GroupDriver& groups : drivers_.groups()) groups.LookAtCopies();
  PublishRoutes(now.mono);
  if (now.mono >= leases_at_) PublishLeases(now.mono);
  drivers_.KeepCopyLeases(clocks_.is_set() && !leave_asked_, now.mono);
  mover_->Pump(now.mono);
  // Shards make their turns only when the node has no output left.
  if (!context_.node->groups().output()->empty()) Drain();
  context_.follows_groups = checks_->busy() || flushes_->busy() || mover_->sender().busy();
  if (now.mono >= release_room_at_) ReleaseSpareRoom(now.mono);
}

void Consensus::ReleaseSpareRoom(MonoUs now) {
  release_room_at_ = now + kReleaseRoomUs;
  drivers_.ReleaseSpareRoom();
  for (std::vector<ToShard>& notes : context_.notes) ReleaseRoom(&notes);
  output_ = {};
  context_.bus->ReleaseRoom();
  ReleaseThreadCache();
}

void Consensus::PostNotes() {
  for (size_t shard = 0; shard < context_.shards.size(); ++shard) {
    ShardPort& port = *context_.shards[shard];
    if (!context_.notes[shard].empty() && port.to_shard.Put(&context_.notes[shard])) port.wake();
  }
}

void Consensus::Leave(std::function<void()> left) {
  left_ = std::move(left);
  leave_asked_ = true;
  context_.AskForTurn();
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

bool Consensus::DriveShards(Shards which) {
  bool has_all = true;
  for (size_t index = 0; index < drivers_.shards().size(); ++index) {
    const ShardConsensus& shard = *drivers_.shards()[index];
    if (which == Shards::kAll || shard.needs_turn()) DriveShard(index);
    has_all &= !shard.incoming().has_more();
  }
  return has_all;
}

// Goes on until the messages that are in the shard's mailbox now have been taken and handled.
void Consensus::DriveShard(size_t index) {
  ShardConsensus& shard = *drivers_.shards()[index];
  for (bool has_taken = false; !has_taken || shard.has_pending();) {
    has_taken |= !shard.has_pending();
    if (!context_.node->groups().output()->empty()) Drain();
    shard.Turn();
    if (shard.HandOver()) Drain();
    while (ToConsensus* const message = shard.TakeForNode()) TakeForNode(*message, index);
  }
}

void Consensus::TakeForNode(ToConsensus& message, size_t shard) {
  if (message.kind == ToConsensus::Kind::kPublish) return ForwardPublished(message.payload);
  if (message.kind == ToConsensus::Kind::kCall) return call_post_.Take(&message);
  drivers_.HoldAll();
  if (message.kind == ToConsensus::Kind::kSaveBegan || message.kind == ToConsensus::Kind::kSaved) {
    mover_->sender().Take(message, context_.Mono());
  }
  if (message.kind == ToConsensus::Kind::kCheckpointBegan) compactor_.OnBegan(message, shard);
  if (message.kind == ToConsensus::Kind::kCheckpointMade) compactor_.OnMade(message);
  if (message.kind == ToConsensus::Kind::kCheckCopy)
    checks_->Check(message.partition, context_.Mono());
  if (message.kind == ToConsensus::Kind::kDigest) copy_watch_.OnOwnDigest(message);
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
  if (message.kind == ToConsensus::Kind::kLockText) metadata_.lock().Ask(shard);
  if (message.kind == ToConsensus::Kind::kUnlockText) metadata_.lock().GiveBack();
  if (message.kind == ToConsensus::Kind::kSettings) {
    context_.settings = context_.shared_state->settings.Get();
    mover_->memory().LookSoon();
    context_.AskForTurn();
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
  seed_.TellOnce();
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
  GroupDriver::Tell(drivers_.groups(), groups, context_.node->groups().output());
  compactor_.CompactAllLogs(mover_->sender(), context_.Mono());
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
  node_tick_at_ = output_.next_tick;
  has_left_ |= output_.left && !leave_asked_;
  if (output_.identity_conflict) {
    Log(LogLevel::kWarning,
        "Another process lives under this node's identity: was its folder copied? Exiting. To make "
        "this a new node, remove its clusterdir");
    context_.host->Fail();
  }
}

void Consensus::LookAtClocks(GossipNow now) {
  const bool was_set = clocks_.is_set();
  clocks_.Look(now);
  if (was_set || !clocks_.is_set()) return;
  for (GroupDriver& groups : drivers_.groups()) groups.BeginLeaderships();
}

void Consensus::DoWrites(std::vector<Write>* writes) {
  if (writes->empty()) return;
  for (const Write& write : *writes) {
    // A no-op shows a new leader. The shards hear of it at once, because clients wait for it.
    const auto is_no_op = [](const LogEntry& entry) { return entry.kind == LogEntry::Kind::kNoOp; };
    if (std::ranges::any_of(write.entries, is_no_op)) rerouted_.push_back(write.group);
    if (write.group != kTopologyGroup) {
      drivers_.GroupsOf(write.group).OnWrite(write);
    } else if (write.kind == Write::Kind::kInstall) {
      context_.log->AppendState(write.group, context_.node->topology_checkpoint());
    }
  }
  if (!context_.Append(*writes)) return;
  const GossipNow now = context_.Now();
  for (const Write& write : *writes) {
    context_.node->Persisted(write.group, write.seq, context_.log->appended_level(), now);
  }
}

void Consensus::DoOutcomes(const std::vector<RequestOutcome>& outcomes) {
  for (const RequestOutcome& outcome : outcomes) {
    if (CopyChecks::IsOwn(outcome)) {
      checks_->OnRead(outcome);
    } else {
      drivers_.GroupsOf(outcome.group).OnRead(outcome, context_.node->groups().output());
    }
  }
}

void Consensus::PublishLeases(MonoUs now) {
  leases_at_ = now + kLeasesUs;
  if (!context_.node->groups_sleep()) {
    for (GroupDriver& groups : drivers_.groups()) groups.PublishLeases();
  }
  const BusCounters counters = drivers_.Counters();
  context_.shared_state->link_overflows = counters.overflows + messages_dropped_;
  context_.shared_state->frames_sent = counters.frames_out;
  context_.shared_state->frames_received = counters.frames_in;
  context_.shared_state->bytes_sent = counters.bytes_out;
  context_.shared_state->bytes_saved = counters.bytes_saved;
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
  cluster_map.policy = context_.available->orders().policy;
  if (!cluster_map.founded) cluster_map.claims = claims_;
  if (HasLostTouch(context_.cluster_map, cluster_map))
    context_.shared_state->stalls.NoteCut(context_.Mono());
  for (const std::string& news : NewsOf(context_.cluster_map, cluster_map)) {
    Log(LogLevel::kNotice, "Cluster: %s", news.c_str());
  }
  const PlacementTable* const placement = context_.node->view().placement();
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
      cluster_map.epoch != context_.cluster_map.epoch ||
      cluster_map.SlotsWithoutPrimary() != context_.cluster_map.SlotsWithoutPrimary();
  context_.cluster_map = std::move(cluster_map);
  if (changes_health) PublishHealth();
  available_.Learn();
}

// --- BusHandler

void Consensus::OnAdmitted(NodeId from, const NodeAddress& source, FrameKind kind,
                           std::string_view payload) {
  mover_->memory().NoteHeard(from);
  const bool is_small = payload.size() < Node::kBacklogFrameBytes;
  if (kind == FrameKind::kForward && is_small && PassToShards(from, payload)) return;
  drivers_.HoldAll();
  context_.node->Receive(from, source, kind, payload, context_.Now());
  if (kind == FrameKind::kGossip) clocks_.FollowJumps();
  if (kind == FrameKind::kTransfer) mover_->OnTransfer(payload);
  if (kind == FrameKind::kForward) OnForwarded(from, payload);
}

void Consensus::OnSelf(const NodeAddress& address) {
  drivers_.HoldAll();
  addresses_.OnSelf(address);
}

void Consensus::OnPeerReset(NodeId peer) {
  PublishLinks();  // at once, for SENTINEL MASTER
  drivers_.HoldAll();
  // The peer's last entries are taken, and its streams closed: a later frame would make it seem alive.
  DriveShards(Shards::kAll);
  drivers_.UpdatePeers();
  mover_->sender().PeerReset(peer);
  mover_->memory().NoteGone(peer);
  call_post_.PeerReset(peer);
  context_.node->PeerReset(peer, context_.Now());
}

}  // namespace torc::cluster
