// Consensus: whole states for replicas that are too far behind the log (snapshot_sender.h,
// snapshot_receiver.h).

#include <algorithm>
#include <utility>

#include "base/log.h"
#include "base/memory.h"
#include "base/text.h"
#include "node/driver/boot_clock.h"
#include "node/driver/cluster_map.h"
#include "node/driver/consensus.h"

namespace torc::cluster {
namespace {

// 0: there is no limit.
uint64_t MoveRate(const LiveSettings& settings, const MovePace& pace) {
  const auto asked = static_cast<uint64_t>(settings.cluster.move_bytes_per_s);
  const uint64_t paced = pace.bytes_per_s();
  return asked == 0 || paced == 0 ? std::max(asked, paced) : std::min(asked, paced);
}

// Enough to keep the sender busy at that rate, while others are admitted and promoted.
int64_t LearnersFor(uint64_t bytes_per_s, size_t partition_count) {
  constexpr uint64_t kLearnersMin = 3;
  constexpr uint64_t kStepsInSecond = 4;
  if (bytes_per_s == 0) return GroupLeader::kTaughtMax;
  const uint64_t partition_bytes = 1 + AllocatedBytes() / std::max<size_t>(partition_count, 1);
  return static_cast<int64_t>(kLearnersMin + bytes_per_s / kStepsInSecond / partition_bytes);
}

bool VotesOn(const Replica& replica, NodeId node) {
  const std::optional<Member> member = replica.membership().OnNode(node);
  return member.has_value() && replica.membership().IsVoter(*member);
}

ClusterMoveView::Counts SourcesOf(Node& node, const ClusterMap& cluster_map) {
  ClusterMoveView::Counts sources;
  for (size_t i = 0; i < cluster_map.primaries.size() && node.placement() != nullptr; ++i) {
    const auto owners = node.placement()->owners(PartitionId(static_cast<uint16_t>(i)));
    const uint16_t primary = cluster_map.primaries[i];
    if (primary == ClusterMap::kNobody || std::ranges::count(owners, node.id()) == 0) continue;
    const Replica* const replica = node.groups().Find(GroupId(static_cast<uint32_t>(i)));
    if (replica == nullptr || !VotesOn(*replica, node.id()))
      ++sources[cluster_map.nodes[primary].name];
  }
  return sources;
}

}  // namespace

void Consensus::SetUpTransfers() {
  sender_ = std::make_unique<SnapshotSender>(SnapshotSender::Parts{
      .groups = &node_->groups(),
      .trackers = trackers_,
      .tell =
          [this](ToShard message) { Messages(message.partition)->push_back(std::move(message)); },
      .waiting_bytes = [this](NodeId to) { return bus_->WaitingBytes(to); },
      .takes_streams = [this](NodeId to) { return memory_->TakesStreams(to); },
      .send =
          [this](NodeId to, std::string_view payload) {
            bus_->Send(to, node_->AddressOf(to).value_or(NodeAddress()), FrameKind::kTransfer,
                       payload);
          }});
  load_queue_ = std::make_unique<WorkThread>(loop_.get());
  memory_ = std::make_unique<MemoryKeeper>(MemoryKeeper::Parts{
      .groups = &node_->groups(),
      .trackers = trackers_,
      .shared_state = parts_.shared_state,
      .settings = &settings_,
      .sender = sender_.get(),
      .queue = load_queue_.get(),
      .shards = parts_.shards,
      .messages = messages_,
      .send = [this](NodeId to, std::string_view payload) { ForwardTo(to, payload); }});
  receiver_ = std::make_unique<SnapshotReceiver>(SnapshotReceiver::Parts{
      .groups = &node_->groups(),
      .log = log_.get(),
      .queue = load_queue_.get(),
      .load = [shared_state = parts_.shared_state, clock = parts_.clock](PartitionState state) {
        return LoadedPartition::Load(std::move(state), shared_state->settings.Get().store,
                                     UnixMs(clock->WallMs()));
      }});
}

void Consensus::OnTransfer(std::string_view payload) {
  constexpr int64_t kSayFullUs = 60'000'000;
  const auto piece = DecodeTransferPiece(payload);
  if (!piece.has_value() || piece->group.value() >= trackers_.size()) return;
  if (log_->state() != WriteAheadLog::State::kWriting) return;  // it would wait in memory
  if (parts_.shared_state->awaits_seed)
    return;  // its tables would have another seed than the shards
  const MonoUs now = BootNow();
  // A copy that only takes the place of an older one is always taken.
  const size_t limit = settings_.memory_limit_bytes;
  const bool is_full = piece->offset == 0 && limit != 0 && !settings_.may_evict &&
                       !piece->checkpoint.membership.IsVoter(piece->to) && AllocatedBytes() > limit;
  if (!is_full) {
    received_bytes_ += piece->bytes.size();
    memory_->NoteArrived(piece->bytes.size(), now);
    return receiver_->OnPiece(*piece, now);
  }
  if (now < full_said_at_ + kSayFullUs) return;
  full_said_at_ = now;
  Log(LogLevel::kWarning,
      "Cluster: this node's share of the keys does not fit into its maxmemory of %s, so the rest "
      "stays where it is. Raise maxmemory, lower its cluster-weight, or add another node",
      HumanBytes(limit).c_str());
}

void Consensus::PumpTransfers(MonoUs now) {
  const MonoUs next =
      sender_->Pump({.count = static_cast<size_t>(settings_.cluster.move_partitions),
                     .held_bytes = LogMemoryBound(settings_) / 4,
                     .bytes_per_s = MoveRate(settings_, pace_)},
                    now);
  if (next != MonoUs(INT64_MAX)) memory_->NoteMove(now);
  if (next <= now) return loop_->Wake();
  tick_at_ = std::min(tick_at_, next);
}

void Consensus::PublishMoves(MonoUs now) {
  const size_t moving = node_->MovingCount();
  if (const auto line = progress_.Look(moving, sender_->bytes_sent(), now)) {
    Log(LogLevel::kNotice, "Cluster: %s", line->c_str());
  }
  // A copy that is missing comes first; so does one that the writes meanwhile are about to outrun.
  const bool is_urgent = parts_.shared_state->partitions_lacking > 0 ||
                         parts_.shared_state->log_memory_bytes > LogMemoryBound(settings_) / 4;
  pace_.Look({.moves = moving > 0,
              .bytes_sent = sender_->bytes_sent(),
              .slowdown_percent = is_urgent ? 0 : settings_.cluster.move_slowdown_percent},
             now);
  const uint64_t rate = MoveRate(settings_, pace_);
  node_->LimitLearners(LearnersFor(rate, node_->groups().replicas().size()));
  ClusterMoveView view = progress_.view();
  if (moving > 0) view.bytes_per_s_max = rate;
  if (moving > 0 && node_->placement() != nullptr) {
    for (const auto& [group, replica] : node_->groups().replicas()) {
      if (group == kTopologyGroup || replica->role() != Role::kPrimary) continue;
      for (const NodeId owner : node_->placement()->owners(PartitionOfGroup(group))) {
        if (!VotesOn(*replica, owner)) ++view.targets[NameOf(owner)];
      }
    }
  }
  if (filled_epoch_ != node_->epoch()) {
    view.sources = SourcesOf(*node_, cluster_map_);
    if (view.sources.empty() && cluster_map_.SlotsWithoutPrimary() == 0)
      filled_epoch_ = node_->epoch();
  }
  parts_.shared_state->move.Set(std::move(view));
}

}  // namespace torc::cluster
