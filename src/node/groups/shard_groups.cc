#include "node/groups/shard_groups.h"

#include <memory>
#include <utility>

namespace torc::cluster {

ShardGroups::ShardGroups(Parts parts) : state_(std::move(parts)) {
  state_.services().cluster = &cluster_;
  state_.services().cluster_router = &router_;
}

ShardGroups::~ShardGroups() {
  state_.services().cluster = nullptr;
  state_.services().cluster_router = nullptr;
}

void ShardGroups::Join(const std::vector<ShardGroups*>& shards) {
  const auto all = [&](const auto& part_of) {
    std::vector<decltype(part_of(*this))> parts;
    parts.reserve(shards.size());
    for (ShardGroups* shard : shards) parts.push_back(part_of(*shard));
    return parts;
  };
  state_.Join(all([](ShardGroups& shard) { return &shard.state_; }));
  const auto join = [&](const auto& part_of) { part_of(*this)->peers().Join(all(part_of)); };
  join([](ShardGroups& shard) { return &shard.metadata_; });
  join([](ShardGroups& shard) { return &shard.router_; });
  join([](ShardGroups& shard) { return &shard.router_.available(); });
  join([](ShardGroups& shard) { return &shard.cluster_; });
  join([](ShardGroups& shard) { return &shard.reads_; });
  join([](ShardGroups& shard) { return &shard.thread_moves_; });
  join([](ShardGroups& shard) { return &shard.inbox_; });
  join([](ShardGroups& shard) { return &shard.calls_.link(); });
  join([](ShardGroups& shard) { return &shard.calls_.events(); });
  join([](ShardGroups& shard) { return &shard.calls_.listeners(); });
}

bool ShardGroups::BeginTurn(bool has_cold_news) {
  state_.ForgetTrust();
  if (has_cold_news) {
    inbox_.NoteColdReads();
    state_.saver.NoteColdReads();
    calls_.participant().NoteColdReads();
  }
  std::unique_ptr<SlotFigures>& slots = state_.services().stats->slots;
  const bool counts_slots = state_.parts.counts_slots != nullptr && *state_.parts.counts_slots;
  if (counts_slots != (slots != nullptr)) {
    slots = counts_slots ? std::make_unique<SlotFigures>() : nullptr;
  }
  inbox_.Work();
  if (state_.available.Work()) calls_.participant().NoteColdReads();
  calls_.Work();
  thread_moves_.Work();
  inbox_.RetryCheckpoint();
  return state_.replies.TakeRelease();
}

WaitCauses ShardGroups::TakeEndedWaits() {
  PausedPartitions& paused = state_.groups.paused();
  EndedWaits& waits = state_.ended_waits;
  if (!paused.empty()) paused.ResumeLate(state_.now());
  if (waits.has_deadline()) waits.NoteTime(state_.now());
  if (state_.post.window().TakeOpened()) waits.End({WaitCause::kMemory});
  if (state_.locks.TakeResumed()) waits.End({WaitCause::kLock});
  // Whatever a command waits for here, its partition may now be served elsewhere.
  if (paused.TakeResumed()) waits.End(WaitCauses::All());
  return waits.Take();
}

void ShardGroups::Drive() {
  state_.available.HandOver();
  state_.post.HandOver();
  wants_drive_ = state_.parts.port->driver->Drive(state_.post.TakeHandedOver());
  state_.available.NoteDriven();
  messages_.Refill();
}

}  // namespace torc::cluster
