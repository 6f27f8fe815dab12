#include "node/replicas/shard_drivers.h"

#include <algorithm>
#include <utility>

namespace torc::cluster {
namespace {

// A shard that makes no turn between two looks is served by the node's thread. The looks are closer
// while groups have work, and for a while after.
constexpr int64_t kActiveStallLookUs = 10'000;
constexpr int64_t kIdleStallLookUs = 50'000;
constexpr int64_t kStaysActiveUs = 200'000;

LinkTuning TuningFor(const DriverContext& context, NodeId peer) {
  const LiveOptions& options = context.settings.cluster;
  const TopologyNode* const listed = context.node->topology().Find(peer);
  const int64_t distance_us = context.node->gossip().members().DistanceUs(peer);
  const BusCompression needed = distance_us > 0 ? BusCompression::kFar : BusCompression::kZones;
  return {.distance_us = distance_us,
          .compresses = listed != nullptr && listed->zone != options.zone &&
                        options.bus_compression >= needed};
}

}  // namespace

Status ShardDrivers::Start(const GroupDriver::Parts& parts, const FrameIdentity& identity) {
  const size_t count = context_->shards.size();
  for (size_t shard = 0; shard < count; ++shard) groups_.emplace_back(context_, parts, shard);
  for (size_t shard = 0; shard < count; ++shard) {
    shards_.push_back(
        std::make_unique<ShardConsensus>(context_, &groups_[shard], &parts.mover->memory(), shard));
    TORC_RETURN_IF_ERROR(shards_.back()->OpenStreams(identity));
    shards_.back()->Hold();
    context_->shards[shard]->reassign = [this, shard](PartitionId partition, size_t to) {
      return Reassign(partition, shard, to);
    };
  }
  compactor_ = parts.compactor;
  context_->holds_shards = true;
  context_->node->groups().output()->message_sink = this;
  return Status::Ok();
}

// A driver that can be entered has no output or proposals left over, and has posted all its messages.
bool ShardDrivers::Reassign(PartitionId partition, size_t from, size_t to) {
  size_t entered = 0;
  while (entered < shards_.size() && shards_[entered]->lock().TryEnter()) ++entered;
  ShardPort& port = *context_->shards[from];
  // A checkpoint that is asked for takes each partition's index from the answer of its shard.
  const bool may_move = entered == shards_.size() && compactor_->may_compact() &&
                        !port.to_shard.Has(partition) && !port.from_shard.Has(partition);
  if (may_move) {
    context_->trackers[partition.value()].set_shard(to);
    groups_[from].FindPartitions();
    groups_[to].FindPartitions();
    moved_[partition] = static_cast<uint8_t>(to);
    if (to == ShardOf(partition, shards_.size())) moved_.erase(partition);
  }
  while (entered > 0) shards_[--entered]->lock().Leave(false);
  return may_move;
}

void ShardDrivers::HoldAll() {
  if (!std::exchange(context_->holds_shards, true)) {
    for (const auto& shard : shards_) shard->Claim();
    for (const auto& shard : shards_) shard->Hold();
  }
  for (const auto& shard : shards_) shard->HandOver();
}

bool ShardDrivers::StandIn(MonoUs now) {
  const bool looks = now >= look_at_;
  bool awaits_node = false;
  for (const auto& shard : shards_) {
    const bool is_silent = looks && shard->TakeSilence();
    if (is_silent || shard->is_stalled()) {
      shard->Hold();
      if (!shard->awaits_node()) shard->Turn(is_silent);
      awaits_node |= shard->awaits_node() || context_->follows_groups;
    }
    if (looks && shard->TakeActivity()) active_until_ = now + kStaysActiveUs;
  }
  if (looks) look_at_ = now + (now < active_until_ ? kActiveStallLookUs : kIdleStallLookUs);
  return awaits_node;
}

void ShardDrivers::Release() {
  // The first shard comes last: when it reads a checkpoint request, the others already have theirs.
  for (size_t index = shards_.size(); index-- > 0;) {
    if (shards_[index]->is_held()) shards_[index]->PostMessages();
  }
  // After the messages: by the time other nodes send clients to a new leader here, its shard knows.
  for (const auto& shard : shards_) shard->Release();
  context_->holds_shards = false;
}

void ShardDrivers::TakeNotes(const std::function<void(ToConsensus&, size_t shard)>& take) {
  for (size_t index = 0; index < shards_.size(); ++index) {
    shards_[index]->notes().Take(&notes_);
    for (ToConsensus& note : notes_) take(note, index);
    notes_.clear();
  }
}

void ShardDrivers::UpdatePeers() {
  link_changes_ = context_->bus->link_changes();
  const uint64_t cluster_id = context_->node->bootstrap().cluster_id;
  std::vector<StreamPeer> peers;
  for (const ConnectedPeer& peer : context_->bus->ConnectedPeers()) {
    const LinkTuning tuning = TuningFor(*context_, peer.node);
    context_->bus->Tune(peer.node, tuning);
    if (peer.shard_count == 0 || cluster_id == 0 || peer.cluster_id != cluster_id) continue;
    peers.push_back({peer.node, peer.link, peer.shard_count,
                     context_->node->AddressOf(peer.node).value_or(NodeAddress()), tuning,
                     MovedPartitionsOf(context_->node->topology(), peer.node)});
  }
  std::ranges::sort(peers, {}, &StreamPeer::node);
  if (peers == peers_) return;
  peers_ = std::move(peers);
  for (const auto& shard : shards_) {
    shard->streams().SetPeers(cluster_id, peers_);
    shard->outbox().SetPeers(peers_);
  }
}

void ShardDrivers::KeepCopyLeases(bool may_hold, MonoUs now) {
  SharedLeases& shared = context_->shared_state->copy_leases;
  const bool wants = may_hold && now.value() < shared.wanted_until_us;
  if (!wants) {
    if (!std::exchange(renew_at_, std::nullopt).has_value()) return;
    for (GroupDriver& groups : groups_) groups.copy_leases().ReturnAll(now, this);
    shared.held_count = 0;
    return;
  }
  if (now >= renew_at_.value_or(now)) {
    renew_at_ = now + CopyLeaseDriver::kRenewUs;
    size_t held_count = 0;
    for (GroupDriver& groups : groups_)
      held_count += groups.copy_leases().Renew(groups.trackers(), now, this);
    shared.held_count = held_count;
  }
  context_->TickBy(*renew_at_);
}

bool ShardDrivers::HasLongUnit() const {
  return std::ranges::any_of(shards_,
                             [](const auto& shard) { return shard->incoming().has_long_unit(); });
}

BusCounters ShardDrivers::Counters() const {
  BusCounters sum = context_->bus->counters();
  for (const auto& shard : shards_) {
    const BusCounters& counters = shard->streams().counters();
    sum.frames_in += counters.frames_in;
    sum.frames_out += counters.frames_out;
    sum.bytes_in += counters.bytes_in;
    sum.bytes_out += counters.bytes_out;
    sum.bytes_saved += counters.bytes_saved;
    sum.frames_dropped += counters.frames_dropped;
    for (size_t why = 0; why < kBusRefusals; ++why) sum.refused[why] += counters.refused[why];
    sum.overflows += counters.overflows;
  }
  return sum;
}

void ShardDrivers::ReleaseSpareRoom() {
  for (const auto& shard : shards_) shard->ReleaseSpareRoom();
  ReleaseRoom(&notes_);
}

ShardOutbox* ShardDrivers::OutboxOf(GroupId group) {
  if (group.value() >= context_->trackers.size()) return nullptr;
  return &shards_[context_->Tracker(group).shard()]->outbox();
}

bool ShardDrivers::Add(const RaftMessage& message) {
  ShardOutbox* const outbox = OutboxOf(message.group);
  return outbox != nullptr && outbox->Add(message);
}

bool ShardDrivers::AddAppend(const RaftMessage& append, const ReplicatedLog& log, size_t count) {
  ShardOutbox* const outbox = OutboxOf(append.group);
  return outbox != nullptr && outbox->AddAppend(append, log, count);
}

}  // namespace torc::cluster
