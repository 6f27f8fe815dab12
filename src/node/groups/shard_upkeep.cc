#include "node/groups/shard_upkeep.h"

#include <algorithm>

#include "base/log.h"
#include "base/memory.h"
#include "command/index_control.h"
#include "features/cluster/cluster_capacity.h"
#include "node/memory/memory_account.h"
#include "node/warming/warm_copies.h"

namespace torc::cluster {
namespace {

// How often the node checks how full it is.
constexpr int64_t kCapacityUs = 10'000'000;
constexpr size_t kReclaimItems = 200;

// Of the partitions that the node holds, each shard can evict from those that it leads.
void SetFairShares(const ShardState& state) {
  const ClusterMap& map = state.map();
  const auto is_self = [&](uint16_t place) {
    return place < map.nodes.size() && map.nodes[place].myself;
  };
  size_t held_count = 0;
  for (size_t i = 0; i < map.primaries.size(); ++i)
    held_count +=
        is_self(map.primaries[i]) || std::ranges::any_of(map.replicas[i], is_self) ? 1U : 0U;
  for (const ShardState* shard : state.shards()) {
    shard->shard().eviction().set_fair_share(
        std::min(Ratio(shard->groups.CountLed(), held_count), 1.0));
  }
}

}  // namespace

ShardUpkeep::ShardUpkeep(ShardState* state, Parts parts)
    : state_(state),
      parts_(parts),
      checkpoint_({state->parts.snapshots, state->parts.disk, state->parts.queue}) {
  if (state_->index() > 0) return;
  state_->shard().AddBackground(this);
  ShardUpkeep::EveryTick();
}

void ShardUpkeep::ReleaseSpareRoom() {
  parts_.messages->ReleaseRoom();
  state_->post.ReleaseRoom();
  if (!state_->saver.busy()) state_->saver.ReleaseRoom();
  for (LocalGroup& group : state_->groups) group.tail.ReleaseRoom();
  parts_.applier->ReleaseSpareRoom();
  ReleaseThreadCache();
}

bool ShardUpkeep::Work() {
  const MonoUs now = state_->now();
  parts_.load->Look(now);
  parts_.reads->Look(now);
  if (now >= release_room_at_) {
    release_room_at_ = now + kReleaseRoomUs;
    ReleaseSpareRoom();
  }
  if (now >= warm_at_) {
    warm_at_ = now + kWarmCopiesUs;
    TellReadKeys(state_);
  }
  comparer_.Work(now);
  store_watch_.Look(now);
  const Eviction& eviction = state_->shard().eviction();
  bool owes = parts_.shared_eviction->Step(now);
  // Copies keep up the graphs of their vector sets, so that a failover need not build them.
  const Services& of_copies = state_->copy_shard->services();
  owes |= of_copies.process->indexes->Work(of_copies);
  if (state_->index() == 0) parts_.metadata->SharePoolLines(now);
  if (eviction.may_evict())
    parts_.shared_eviction->Weigh(*state_->services().process->dataset, now);
  if (state_->available.survey() && Survey()) return true;
  const bool has_work = state_->saver.has_work() || state_->copies().graveyard().has_garbage();
  if (!move_slices_.Begin(has_work, state_->post.last_number(), now)) return owes;
  const MonoUs end = now + state_->parts.live->move_slice_us;
  // A command that has yielded may have changed keys whose undo images the saver has not seen.
  const bool is_still = !state_->keyspace().locks().locks_keys();
  bool goes_on = true;
  do {
    goes_on = state_->copies().graveyard().Reclaim(kReclaimItems);
    if (!is_still || !state_->saver.has_work()) continue;
    state_->saver.Step();
    goes_on = true;
  } while (goes_on && state_->now() < end);
  move_slices_.End(now, state_->now());
  return owes || (state_->copies().graveyard().has_garbage() && !move_slices_.is_spread());
}

bool ShardUpkeep::Survey() {
  std::optional<ModeSurvey>& survey = state_->available.survey();
  // A shard that does not know the new policy yet may still write affected keys, even into a shard
  // that it has borrowed.
  const bool is_known = std::ranges::all_of(state_->shards(), [&](const ShardState* shard) {
    return shard->available.policy_version() >= survey->version();
  });
  const auto objection = is_known ? survey->Step(state_->keyspace(), state_->copies(),
                                                 state_->available.vnode().values().keyspace())
                                  : std::nullopt;
  if (!objection) return true;
  state_->post.Send(
      {.kind = ToConsensus::Kind::kSurveyed, .number = survey->version(), .payload = *objection});
  survey.reset();
  return false;
}

bool ShardUpkeep::Step() {
  if (!checkpoint_.under_way()) return false;
  SharedNodeState& shared = state_->shared();
  const size_t limit = MemoryLimitBytes(*state_->parts.options);
  const bool holds_much = limit != 0 && shared.garbage_bytes > limit / 32;
  const MemoryMeter& meter = state_->shard().eviction().budget().meter();
  if (holds_much && checkpoint_.may_cancel() &&
      MemoryAccount::IsNearlyFull(static_cast<int64_t>(meter.MeasureProcess()),
                                  static_cast<int64_t>(limit))) {
    checkpoint_.Cancel();
  }
  const bool more = checkpoint_.Step();
  if (const auto result = checkpoint_.TakeResult()) {
    state_->post.Send({.kind = ToConsensus::Kind::kCheckpointMade,
                       .term = Term(result->ok() ? **result : 0),
                       .number = checkpoint_number_,
                       .payload = result->ok() ? "" : result->status().message()});
  }
  shared.checkpoint_backlog_bytes = checkpoint_.backlog_bytes();
  shared.may_cancel_checkpoint = checkpoint_.may_cancel();
  return more;
}

void ShardUpkeep::EveryTick() {
  state_->ShareSettings();
  if (state_->parts.options->pools.table() != nullptr) SetFairShares(*state_);
  const MonoUs now = state_->now();
  if (!state_->map().founded || state_->map().primaries.empty() || now < capacity_at_) return;
  capacity_at_ = now + kCapacityUs;
  const Eviction& eviction = *state_->services().eviction;
  const size_t limit = eviction.budget().limit_bytes();
  const auto news = capacity_.Look({.data_bytes_max = ClusterCapacity(state_->map(), limit),
                                    .node_bytes_max = limit,
                                    .node_bytes = eviction.budget().meter().MeasureProcess(),
                                    .copies = state_->map().copies,
                                    .may_evict = eviction.may_make_room()});
  if (!news.has_value()) return;
  Log(news->is_warning ? LogLevel::kWarning : LogLevel::kNotice, "Cluster: %s", news->text.c_str());
}

}  // namespace torc::cluster
