// ShardGroups: work between commands, and what the shards and the consensus thread show each other.

#include <algorithm>

#include "base/log.h"
#include "base/memory.h"
#include "features/cluster/cluster_capacity.h"
#include "node/shard/shard_groups.h"

namespace torc::cluster {
namespace {

// Between two looks at how full this node is.
constexpr int64_t kCapacityUs = 10'000'000;
constexpr size_t kReclaimItems = 200;

}  // namespace

void ShardGroups::ReleaseSpareRoom() {
  ReleaseRoom(&messages_);
  ReleaseRoom(&outgoing_);
  if (!saver_.busy()) saver_.ReleaseRoom();
  parts_.in->ReleaseRoom();
  parts_.out->ReleaseRoom();
  for (Group& group : groups_) group.tail.ReleaseRoom();
  if (batch_.empty()) {
    batch_ = {};
    prepared_ = std::vector<PreparedCommand>();
    ReleaseRoom(&batch_units_);
  }
  ReleaseThreadCache();
}

bool ShardGroups::TakeResumed() {
  if (!paused_.empty()) paused_.ResumeLate(parts_.now());
  if (copy_reads_.waiting()) copy_reads_.NoteTime(parts_.now().value());
  const bool has_news = copy_reads_.TakeNews();
  const bool has_fetched = available_.TakeFetched();
  const bool may_publish = std::exchange(may_publish_, false);
  const bool may_write = window_.TakeOpened();
  return paused_.TakeResumed() || has_news || has_fetched || may_publish || may_write;
}

bool ShardGroups::WorkBetweenTurns() {
  const MonoUs now = parts_.now();
  if (now >= release_room_at_) {
    release_room_at_ = now + kReleaseRoomUs;
    ReleaseSpareRoom();
  }
  const Eviction& eviction = parts_.shard->eviction();
  const bool owes = shared_eviction_.Step(now);
  if (eviction.may_evict()) shared_eviction_.Weigh(shards_.size(), now);
  if (available_.survey() && Survey()) return true;
  const bool has_work = saver_.has_work() || copies().has_garbage();
  if (!move_slices_.Begin(has_work, last_number_, now)) return owes;
  const MonoUs end = now + parts_.live->move_slice_us;
  // A command that has yielded may have changed keys whose images are yet to come.
  const bool may_save = !parts_.shard->keyspace().locks_keys();
  bool goes_on = true;
  do {
    goes_on = copies().Reclaim(kReclaimItems);
    if (!may_save || !saver_.has_work()) continue;
    saver_.Step();
    goes_on = true;
  } while (goes_on && parts_.now() < end);
  move_slices_.End(now, parts_.now());
  return owes || (copies().has_garbage() && !move_slices_.is_spread());
}

bool ShardGroups::Survey() {
  std::optional<ModeSurvey>& survey = available_.survey();
  // Whoever does not know of the change may still write such keys, into a shard that it has borrowed.
  const bool is_known = std::ranges::all_of(shards_, [&](const ShardGroups* shard) {
    return shard->available_.policy_version() >= survey->version();
  });
  const auto objection = is_known ? survey->Step(parts_.shard->keyspace(), copies()) : std::nullopt;
  if (!objection) return true;
  outgoing_.push_back(
      {.kind = ToConsensus::Kind::kSurveyed, .number = survey->version(), .payload = *objection});
  survey.reset();
  return false;
}

bool ShardGroups::Step() {
  if (!checkpoint_.under_way()) return false;
  const bool more = checkpoint_.Step();
  if (const auto result = checkpoint_.TakeResult()) {
    outgoing_.push_back({.kind = ToConsensus::Kind::kCheckpointMade,
                         .term = Term(result->ok() ? **result : 0),
                         .number = checkpoint_number_,
                         .payload = result->ok() ? "" : result->status().message()});
  }
  parts_.shared_state->checkpoint_backlog_bytes = checkpoint_.backlog_bytes();
  return more;
}

void ShardGroups::EveryTick() {
  const EngineOptions& options = *parts_.options;
  parts_.shared_state->settings.Set({.cluster = *parts_.live,
                                     .store = {.types = parts_.types,
                                               .keyspace = options.keyspace,
                                               .clock = ClockKindOf(options.eviction.policy),
                                               .databases = options.command.databases},
                                     .memory_limit_bytes = MemoryLimitBytes(options),
                                     .machine_memory_bytes = options.machine_memory_bytes,
                                     .may_evict = parts_.shard->eviction().may_evict()});
  const MonoUs now = parts_.now();
  if (!cluster_map_.founded || cluster_map_.primaries.empty() || now < capacity_at_) return;
  capacity_at_ = now + kCapacityUs;
  const Eviction& eviction = *parts_.shard->services().eviction;
  const size_t limit = eviction.budget().limit_bytes();
  const size_t used = AllocatedBytes();
  const auto news =
      capacity_.Look({.data_bytes_max = ClusterCapacity(cluster_map_, limit),
                      .node_bytes_max = limit,
                      .node_bytes = used - std::min(used, eviction.budget().uncounted_bytes()),
                      .copies = cluster_map_.copies,
                      .may_evict = eviction.may_evict()});
  if (!news.has_value()) return;
  Log(news->is_warning ? LogLevel::kWarning : LogLevel::kNotice, "Cluster: %s", news->text.c_str());
}

ClusterFigures ShardGroups::figures() const {
  const SharedNodeState& shared_state = *parts_.shared_state;
  return {.messages_sent = shared_state.frames_sent,
          .messages_received = shared_state.frames_received,
          .partitions_moving = shared_state.partitions_moving,
          .partitions_lacking_copies = shared_state.partitions_lacking,
          .write_copies = *parts_.write_copies,
          .commands_forwarded = shared_state.commands_forwarded,
          .elections_won = shared_state.elections_won,
          .writes_given_up = shared_state.writes_given_up,
          .link_overflows = shared_state.link_overflows,
          .log_memory_bytes = shared_state.log_memory_bytes,
          .changes_memory_bytes = shared_state.changes.size_bytes(),
          .move = shared_state.move.Get(),
          .health = shared_state.health.Get()};
}

}  // namespace torc::cluster
