#include "node/driver/partition_mover.h"

#include <algorithm>
#include <utility>

#include "base/log.h"
#include "base/text.h"
#include "node/shared/cluster_map.h"

namespace torc::cluster {
namespace {

// 0: there is no limit.
uint64_t MoveRate(const LiveSettings& settings, const MovePace& pace) {
  const auto asked = static_cast<uint64_t>(settings.cluster.move_bytes_per_s);
  const uint64_t paced = pace.bytes_per_s();
  return asked == 0 || paced == 0 ? std::max(asked, paced) : std::min(asked, paced);
}

// Enough learners to keep the sender busy at that rate, while others are added and promoted.
int64_t LearnersFor(uint64_t bytes_per_s, const DriverContext& context) {
  constexpr uint64_t kLearnersMin = 3;
  constexpr uint64_t kStepsInSecond = 4;
  if (bytes_per_s == 0) return GroupLeader::kTaughtMax;
  const size_t partition_count = std::max<size_t>(context.node->groups().replicas().size(), 1);
  const uint64_t partition_bytes = 1 + context.host->ReadMemory().allocated_bytes / partition_count;
  return static_cast<int64_t>(kLearnersMin + bytes_per_s / kStepsInSecond / partition_bytes);
}

bool VotesOn(const Replica& replica, NodeId node) {
  const std::optional<Member> member = replica.membership().OnNode(node);
  return member.has_value() && replica.membership().IsVoter(*member);
}

ClusterMoveView::Counts SourcesOf(Node& node, const ClusterMap& cluster_map) {
  ClusterMoveView::Counts sources;
  for (size_t i = 0; i < cluster_map.primaries.size() && node.view().placement() != nullptr; ++i) {
    const auto owners = node.view().placement()->owners(PartitionId(static_cast<uint16_t>(i)));
    const uint16_t primary = cluster_map.primaries[i];
    if (primary == ClusterMap::kNobody || std::ranges::count(owners, node.id()) == 0) continue;
    const Replica* const replica = node.groups().Find(GroupId(static_cast<uint32_t>(i)));
    if (replica == nullptr || !VotesOn(*replica, node.id()))
      ++sources[cluster_map.nodes[primary].name];
  }
  return sources;
}

}  // namespace

PartitionMover::PartitionMover(DriverContext* context, LogCompactor* compactor,
                               std::function<void(NodeId to, std::string_view payload)> forward)
    : context_(context), compactor_(compactor), pace_(context->shards.size()) {
  sender_ = std::make_unique<SnapshotSender>(SnapshotSender::Parts{
      .groups = &context_->node->groups(),
      .trackers = context_->trackers,
      .tell = [this](ToShard message) { context_->Tell(std::move(message)); },
      .waiting_bytes = [this](NodeId to) { return context_->bus->WaitingBytes(to); },
      .send =
          [this](NodeId to, std::string_view payload) {
            context_->bus->Send(to, context_->node->AddressOf(to).value_or(NodeAddress()),
                                FrameKind::kTransfer, payload);
          }});
  load_queue_ = context_->NewQueue(false);
  receiver_ = std::make_unique<SnapshotReceiver>(SnapshotReceiver::Parts{
      .groups = &context_->node->groups(),
      .log = context_->log.get(),
      .queue = load_queue_.get(),
      .load =
          [shared_state = context_->shared_state, clock = context_->clock](PartitionState state) {
            return LoadedPartition::Load(std::move(state), shared_state->settings.Get().store,
                                         UnixMs(clock->WallMs()));
          },
      .tier = context_->settings.store.tier});
  memory_ = std::make_unique<MemoryKeeper>(
      MemoryKeeper::Parts{.groups = &context_->node->groups(),
                          .trackers = context_->trackers,
                          .shared_state = context_->shared_state,
                          .settings = &context_->settings,
                          .sender = sender_.get(),
                          .receiver = receiver_.get(),
                          .queue = load_queue_.get(),
                          .shards = context_->shards,
                          .messages = context_->messages,
                          .read_memory = [this] { return context_->host->ReadMemory(); },
                          .send = std::move(forward)});
}

void PartitionMover::OnTransfer(std::string_view payload) {
  constexpr int64_t kSayFullUs = 60'000'000;
  const auto piece = DecodeTransferPiece(payload);
  if (!piece.has_value() || piece->group.value() >= context_->trackers.size()) return;
  if (context_->log->state() != WriteAheadLog::State::kWriting) return;  // it would wait in memory
  if (context_->shared_state->awaits_seed)
    return;  // its tables would have another seed than the shards
  const MonoUs now = context_->Mono();
  const size_t limit = context_->settings.memory_limit_bytes;
  // A snapshot that only replaces a voter's older copy is accepted however full the node is.
  const bool is_full = piece->offset == 0 && limit != 0 && !context_->settings.may_evict &&
                       !context_->settings.has_tier() &&
                       !piece->checkpoint.membership.IsVoter(piece->to) &&
                       context_->host->ReadMemory().allocated_bytes > limit;
  if (!is_full) {
    compactor_->NoteReceived(piece->bytes.size());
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

void PartitionMover::Pump(MonoUs now) {
  const MonoUs next =
      sender_->Pump({.count = static_cast<size_t>(context_->settings.cluster.move_partitions),
                     .held_bytes = LogMemoryBound(context_->settings) / 4,
                     .bytes_per_s = MoveRate(context_->settings, pace_)},
                    now);
  if (next != MonoUs(INT64_MAX)) memory_->NoteMove(now);
  if (next <= now) return context_->AskForTurn();
  context_->TickBy(next);
}

void PartitionMover::PublishProgress(MonoUs now) {
  const size_t moving = context_->node->MovingCount();
  if (const auto line = progress_.Look(moving, sender_->bytes_sent(), now)) {
    Log(LogLevel::kNotice, "Cluster: %s", line->c_str());
  }
  const SharedNodeState& shared = *context_->shared_state;
  const size_t much_log_bytes = LogMemoryBound(context_->settings) / 4;
  // A snapshot is in vain if the writes meanwhile do not fit into the log.
  const bool is_outrun = sender_->PinnedLogBytes() > much_log_bytes;
  pace_.Look(
      {.moves = moving > 0 || sender_->busy(),
       .bytes_sent = sender_->bytes_sent(),
       .slowdown_percent = is_outrun ? 0 : context_->settings.cluster.move_slowdown_percent,
       .is_urgent = shared.partitions_lacking > 0 || shared.log_memory_bytes > much_log_bytes},
      now);
  const uint64_t rate = MoveRate(context_->settings, pace_);
  context_->node->LimitLearners(LearnersFor(rate, *context_));
  ClusterMoveView view = progress_.view();
  if (moving > 0) view.bytes_per_s_max = rate;
  if (moving > 0 && context_->node->view().placement() != nullptr) {
    for (const auto& [group, replica] : context_->node->groups().replicas()) {
      if (group == kTopologyGroup || replica->role() != Role::kPrimary) continue;
      for (const NodeId owner :
           context_->node->view().placement()->owners(PartitionOfGroup(group))) {
        if (!VotesOn(*replica, owner)) ++view.targets[NameOf(owner)];
      }
    }
  }
  if (filled_epoch_ != context_->node->epoch()) {
    view.sources = SourcesOf(*context_->node, context_->cluster_map);
    if (view.sources.empty() && context_->cluster_map.SlotsWithoutPrimary() == 0)
      filled_epoch_ = context_->node->epoch();
  }
  context_->shared_state->move.Set(std::move(view));
}

}  // namespace torc::cluster
