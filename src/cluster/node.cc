#include "cluster/node.h"

#include <algorithm>

#include "base/check.h"
#include "cluster/distances.h"
#include "cluster/gossip/gossip_codec.h"
#include "cluster/raft/generation.h"
#include "cluster/topology/topology_codec.h"
#include "cluster/wire/address_text.h"

namespace torc::cluster {
namespace {

// How often a node polls for work that no event triggers.
constexpr int64_t kIdleLookUs = 1'000'000;
constexpr int64_t kHeartbeatsInLease = 2;
// The wait before a membership change or a leadership transfer that was refused is tried again.
constexpr int64_t kStepUs = 50'000;
// One poll may cause work for the next. After this many, the rest waits for the next turn.
constexpr int kLooksMax = 4;

MemberRecord SelfRecord(const NodeSettings& settings, const NodeRecovered& recovered) {
  MemberRecord self;
  self.id = recovered.id;
  self.incarnation = recovered.incarnation;
  self.address = settings.address;
  return self;
}

GossipConfig ConfigOf(const NodeSettings& settings) {
  GossipConfig config = settings.gossip;
  config.partition_count = static_cast<int>(settings.partition_count);
  return config;
}

LogIndex CheckpointOf(const NodeRecovered& recovered) {
  const auto found = recovered.groups.find(kTopologyGroup);
  return found == recovered.groups.end() ? LogIndex(0) : found->second.checkpoint.index;
}

}  // namespace

Node::Node(NodeSettings settings, NodeRecovered recovered, GossipNow now)
    : settings_(std::move(settings)),
      rng_(settings_.seed),
      turn_(&view_, now),
      groups_(recovered.id, recovered.incarnation, settings_.replica, rng_.Next()),
      gossip_(ConfigOf(settings_), SelfRecord(settings_, recovered), rng_.Next()),
      copy_(std::move(recovered.topology), CheckpointOf(recovered)) {
  for (auto& [group, state] : recovered.groups) {
    groups_.Restore(group, std::move(state), now.mono);
  }
  if (!recovered.groups.empty()) groups_at_ = now.mono;
  bootstrap_.SetUp(std::move(recovered.bootstrap));
  ReadCopy();
  GossipStart start;
  for (size_t i = 0; i < settings_.initial.size(); ++i) {
    if (i != settings_.place) start.seeds.push_back(settings_.initial[i]);
  }
  for (const auto& [id, node] : topology().nodes()) {
    const std::optional<NodeAddress> address = ParseAddress(node.address);
    if (id == this->id() || !address.has_value()) continue;
    start.known.push_back({.id = id, .incarnation = node.incarnation, .address = *address});
    if (std::ranges::find(start.seeds, *address) == start.seeds.end()) {
      start.seeds.push_back(*address);
    }
  }
  Feed(start);
  turn_.Hurry();
}

void Node::Receive(NodeId from, const NodeAddress& source, FrameKind kind, std::string_view payload,
                   GossipNow now) {
  turn_.set_now(now);
  if (payload.size() >= kBacklogFrameBytes) Feed(GossipPeerBacklog{from});
  if (kind == FrameKind::kReplication) return OnPayload(from, source, payload);
  if (kind != FrameKind::kGossip) return;
  std::optional<GossipMessage> message = DecodeGossip(payload);
  if (message.has_value()) Feed(GossipReceive{from, source, std::move(*message)});
}

void Node::TellGossip(const GossipEvent& event, GossipNow now) {
  turn_.set_now(now);
  Feed(event);
}

void Node::Tick(GossipNow now) {
  turn_.set_now(now);
  if (now.mono >= gossip_at_) Feed(GossipTick{});
  if (now.mono < groups_at_) return;
  groups_.Tick(now.mono);
  if (now.mono >= heartbeat_at_) {
    heartbeat_at_ = now.mono + settings_.replica.lease_us / kHeartbeatsInLease;
    heartbeats_.SendAll(gossip_);
  }
  groups_at_ = groups_.AnyAwake() ? std::min(groups_.due_at(), heartbeat_at_) : kNever;
  // Once all groups are quiescent, free the buffers that the last burst has grown.
  if (groups_at_ != kNever || !groups_.output()->empty()) return;
  groups_.output()->ReleaseRoom();
  taken_ = {};
}

void Node::PeerReset(NodeId peer, GossipNow now) {
  turn_.set_now(now);
  LosePeer(peer);
  Feed(GossipPeerReset{peer});
}

void Node::LosePeer(NodeId peer) {
  groups_.PeerLost(peer, turn_.mono());
  health_.reports().Forget(peer);
  groups_at_ = std::min(groups_at_, turn_.mono() + GroupTable::kTickUs);
}

void Node::Persisted(GroupId group, WriteSeq seq, Durability level, GossipNow now) {
  turn_.set_now(now);
  groups_.Persisted(group, seq, level, now.mono);
}

void Node::SetAddress(const NodeAddress& address, GossipNow now) {
  turn_.set_now(now);
  settings_.address = address;
  Feed(GossipSetAddress{address});
  turn_.Hurry();
}

void Node::SetPlace(size_t place, GossipNow now) {
  turn_.set_now(now);
  if (settings_.place == place) return;
  settings_.place = place;
  bootstrap_.SetUp(bootstrap_.state());
  ReadCopy();
  turn_.Hurry();
}

void Node::SetZone(const std::string& zone, GossipNow now) {
  if (settings_.zone == zone) return;
  turn_.set_now(now);
  settings_.zone = zone;
  turn_.Hurry();
}

void Node::FoundAlone(GossipNow now) {
  turn_.set_now(now);
  if (founded() || !settings_.initial.empty()) return;
  settings_.initial = {settings_.address};
  SetPlace(0, now);
}

void Node::Describe(const NodeMetadata& metadata, uint32_t weight, GossipNow now) {
  if (proposer_.metadata() == metadata && settings_.weight == weight) return;
  turn_.set_now(now);
  proposer_.set_metadata(metadata);
  settings_.weight = weight;
  turn_.Hurry();
}

void Node::Request(const TopologyCommand& proposal, GossipNow now, Delivery delivery) {
  turn_.set_now(now);
  if (delivery == Delivery::kRepeated) return proposer_.Request(proposal);
  proposer_.Propose({.hops = 0, .command = proposal});
}

void Node::Leave(GossipNow now) {
  turn_.set_now(now);
  leaving_ = true;
  ReviewGroups();
  Feed(GossipLeave{});
}

void Node::Feed(const GossipEvent& event) {
  GossipOutput output = gossip_.Step(event, turn_.now());
  gossip_at_ = output.next_tick;
  probe_at_ = output.next_probe;
  turn_.output().identity_conflict |= output.identity_conflict;
  turn_.output().left |= output.left;
  for (const GossipSend& send : output.sends) {
    NodeFrame& frame = turn_.output().frames.emplace_back();
    frame.to = send.to;
    frame.address = send.address;
    frame.kind = FrameKind::kGossip;
    EncodeGossip(send.message, &frame.payload);
  }
  if (output.has_new_distance || !output.changes.empty()) {
    turn_.output().routes_changed = true;
    groups_.set_options(AtDistance(settings_.replica, view_, gossip_));
  }
  Reroute(output.announcements);
  if (output.epoch.has_value()) {
    follower_.Heard(output.epoch->holder, output.epoch->epoch);
    turn_.Hurry();
  }
  for (const MemberChange& change : output.changes) OnMember(change);
}

void Node::Reroute(const std::vector<Announcement>& news) {
  for (const Announcement& one : news) {
    health_.Stir();
    turn_.output().rerouted.emplace_back(one.partition.value());
    const Replica* const replica = groups_.Find(turn_.output().rerouted.back());
    const bool supersedes =
        replica != nullptr && GenerationOf(replica->term()) < GenerationOf(one.term);
    if (supersedes) health_at_ = turn_.mono();
  }
}

void Node::OnMember(const MemberChange& change) {
  const auto is_there = [](const MemberRecord& record) {
    return record.state < MemberState::kDead;
  };
  const MemberRecord& after = change.after;
  const bool was_there = change.before.has_value() && is_there(*change.before);
  const bool is_new_life =
      change.before.has_value() && change.before->incarnation < after.incarnation;
  if (is_new_life || (was_there && !is_there(after))) LosePeer(after.id);
  if (was_there == is_there(after) && !is_new_life) return;
  // Leaders may have to change, and a founder may have come back.
  if (is_there(after)) bootstrap_.Hurry();
  health_at_ = turn_.mono();
  ReviewGroups();
}

void Node::OnPayload(NodeId from, const NodeAddress& source, std::string_view payload) {
  if (payload.empty()) return;
  switch (static_cast<PayloadContent>(payload[0])) {
    case PayloadContent::kBatch:
      if (const auto batch = DecodeBatch(from, id(), payload)) Receive(*batch, source, turn_.now());
      return;
    case PayloadContent::kBootstrap:
      if (const auto message = DecodeBootstrap(payload)) bootstrap_.Receive(*message);
      return;
    case PayloadContent::kTopologyQuestion:
      if (const auto have = DecodeTopologyQuestion(payload); have.has_value() && epoch() > *have) {
        std::string answer;
        EncodeTopologyAnswer(topology(), &answer);
        turn_.Send(from, source, std::move(answer));
      }
      return;
    case PayloadContent::kTopologyAnswer:
      if (auto answer = DecodeTopologyAnswer(payload)) TakeTopology(std::move(*answer));
      return;
    case PayloadContent::kProposal:
      if (auto proposal = DecodeProposal(payload)) proposer_.Propose(std::move(*proposal));
      return;
    case PayloadContent::kTopologyTransfer:
      if (auto transfer = DecodeTransfer(from, id(), payload)) TakeCopy(std::move(*transfer));
      return;
    case PayloadContent::kMembershipCheck:
      if (const auto named = DecodeGroupMembers(PayloadContent::kMembershipCheck, from, payload)) {
        memberships_.Answer(from, source, *named);
      }
      return;
    case PayloadContent::kFormerMembers:
      if (const auto named = DecodeGroupMembers(PayloadContent::kFormerMembers, id(), payload)) {
        for (const GroupMember& former : *named) {
          if (memberships_.IsRemoved(former)) Retire(former.group);
        }
        turn_.Hurry();
      }
      return;
    case PayloadContent::kCoalescedHeartbeat:
      if (const auto heartbeat = DecodeCoalescedHeartbeat(payload)) {
        heartbeats_.Receive(from, source, *heartbeat);
      }
      return;
    case PayloadContent::kReport:
      if (auto report = DecodeReport(payload)) OnReport(from, source, std::move(*report));
      return;
    case PayloadContent::kRecoveryOrders:
      if (const auto orders = DecodeRecoveryOrders(payload)) Obey(*orders);
      return;
  }
}

void Node::Receive(const MessageBatch& batch, const NodeAddress& source, GossipNow now) {
  turn_.set_now(now);
  std::vector<GroupMember> strays;
  for (const RaftMessage& message : batch.messages) {
    groups_.Receive(message, turn_.mono());
    // A member that was removed and does not know it keeps asking for pre-votes.
    if (message.kind != RaftMessage::Kind::kPreVoteRequest) continue;
    const GroupMember sender{message.group, message.from, message.term};
    if (view_.IsFormer(sender)) strays.push_back(sender);
  }
  if (!strays.empty()) memberships_.Answer(batch.from, source, strays);
}

// Takes the replicas' output. The topology group's is carried out here; the rest goes to the
// driver.
void Node::DrainGroups() {
  while (!groups_.output()->empty()) {
    groups_.output()->MoveTo(&taken_);
    health_.Stir();
    groups_at_ =
        std::min(groups_at_, std::max(groups_.due_at(), turn_.mono() + GroupTable::kTickUs));
    KeepOwnSteps();
    if (taken_.has_committed_change) NoticeCommits();
    for (const MessageBatch& batch : Bundle(&taken_.messages)) {
      std::string payload;
      EncodeBatch(batch, &payload);
      turn_.SendTo(batch.to, std::move(payload));
    }
    if (taken_.has_forgotten) {
      for (const auto& [group, replica] : groups_.replicas()) replica->NoteLostTail();
    }
    taken_.has_sent = taken_.has_committed_change = false;
    taken_.MoveTo(&turn_.output().groups);
  }
}

// Handles the topology group's output and removes it from taken_.
void Node::KeepOwnSteps() {
  const auto is_own = [](const auto& item) { return item.group == kTopologyGroup; };
  const Replica* replica = groups_.Find(kTopologyGroup);
  for (const StoreStep& step : taken_.store_steps) {
    if (is_own(step) && replica != nullptr) copy_.Do(step, replica->log());
    if (step.kind == StoreStep::Kind::kClear) memberships_.Review(step.group);
  }
  for (const SnapshotSend& send : taken_.snapshot_sends) {
    if (!is_own(send)) continue;
    std::string payload;
    EncodeTransfer({send, copy_.checkpoint()}, &payload);
    turn_.SendTo(send.to.node, std::move(payload));
  }
  copy_is_written_ |= std::ranges::any_of(taken_.writes, [&](const Write& write) {
    return is_own(write) &&
           (write.kind == Write::Kind::kCheckpoint || write.kind == Write::Kind::kInstall);
  });
  if (std::ranges::any_of(taken_.commits, is_own)) turn_.Hurry();
  std::erase_if(taken_.store_steps, is_own);
  std::erase_if(taken_.snapshot_sends, is_own);
  std::erase_if(taken_.commits, is_own);
  std::erase_if(taken_.lost, is_own);
  std::erase(taken_.elected, kTopologyGroup);
  std::erase(taken_.yielded, kTopologyGroup);
  for (const std::vector<GroupId>* groups : {&taken_.elected, &taken_.yielded}) {
    turn_.output().rerouted.insert(turn_.output().rerouted.end(), groups->begin(), groups->end());
  }
}

// Notes the groups led here whose term or membership has not been gossiped yet.
void Node::NoticeCommits() {
  for (const CommitAdvance& advance : taken_.commits) {
    const Replica* replica = groups_.Find(advance.group);
    if (replica == nullptr || !replica->Established() || IsWitness(*replica)) continue;
    const auto said = gossip_.board().Of(PartitionOfGroup(advance.group));
    const bool is_known = said.has_value() && said->term == replica->term() &&
                          said->version.value() == replica->membership().version;
    if (!is_known) leader_.Notice(advance.group);
  }
}

// Rechecks every group, after a change that may concern any of them.
void Node::ReviewGroups() {
  for (const auto& [group, replica] : groups_.replicas()) {
    if (replica->role() == Role::kPrimary && group != kTopologyGroup) leader_.Add(group);
    memberships_.Review(group);
  }
  turn_.Hurry();
}

void Node::Retire(GroupId group) {
  groups_.Retire(group);
  memberships_.Forget(group);
  if (group == kTopologyGroup) copy_ = TopologyCopy({}, {});
}

void Node::Look() {
  turn_.SetLook(kIdleLookUs);
  ReadCopy();
  bootstrap_.Tick();
  AskForTopology();
  bootstrap_.LookForPlace();
  proposer_.AskToJoinOrLeave();
  proposer_.RepeatRequests();
  governor_.Govern(bootstrap_.state().founded, ordered_, &proposer_.received());
  Announce(leader_.Lead(leaving_, turn_.mono()));
  memberships_.Ask();
}

void Node::Announce(std::vector<Announcement> news) {
  if (leader_.count() > 0) turn_.LookAgain(kStepUs);
  if (news.empty()) return;
  Reroute(news);
  Feed(GossipAnnounce{std::move(news)});
}

void Node::TakeOutput(GossipNow now, NodeOutput* output) {
  turn_.set_now(now);
  if (now.mono >= health_at_) LookAtHealth();
  DrainGroups();
  for (int i = 0; i < kLooksMax && (now.mono >= turn_.look_at() || leader_.has_noticed()); ++i) {
    now.mono >= turn_.look_at() ? Look() : Announce(leader_.LeadNoticed(leaving_, now.mono));
    DrainGroups();
  }
  if (leader_.has_noticed()) turn_.Hurry();
  copy_is_written_ = false;
  output->Clear();
  std::swap(*output, turn_.output());
  output->next_tick = std::min({gossip_at_, groups_at_, turn_.look_at(), health_at_});
}

}  // namespace torc::cluster
