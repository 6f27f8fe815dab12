// ShardGroups: support for a command that yields to others (loop/long_command.h).

#include <utility>

#include "node/groups/put_aside.h"
#include "node/groups/shard_groups.h"

namespace torc::cluster {

ShardGroups::PutAside::PutAside(ShardGroups* groups) : groups_(groups) {
  if (groups == nullptr) return;
  running_ = groups->state_.running;
  // It stays in place as well: the client's earlier replies are about to be held for it.
  awaited_ = groups->state_.available.Exchange({});
  groups->state_.available.Exchange(awaited_);
  groups->state_.ForEachHeld([this](ShardState& shard) {
    if (!shard.undo.empty()) images_.emplace_back(&shard, std::exchange(shard.undo, {}));
  });
}

ShardGroups::PutAside::~PutAside() {
  if (groups_ == nullptr) return;
  for (auto& [shard, images] : images_) {
    shard->parts.shard->keyspace().undo().Forget(shard->undo.TakeAll());
    shard->undo = std::move(images);
  }
  groups_->state_.running = running_;
  groups_->state_.available.Exchange(awaited_);
  // The resumed command's reply must wait for what it reads.
  if (running_.slot == kNoSlot) return;
  const PartitionId partition = groups_->state_.PartitionOfSlot(running_.slot);
  if (groups_->state_.Holds(partition)) groups_->state_.touched.Add(partition);
}

void ShardGroups::DropTouches() {
  state_.touched.Clear();
  state_.available.Exchange({});
}

bool ShardGroups::MustWait(const ToShard& message) const {
  if (awaits_seed_ || (applier_.has_waiting() && applier_.HoldsUp(message))) return true;
  const bool moves =
      message.kind == ToShard::Kind::kSave || message.kind == ToShard::Kind::kSaveSome ||
      message.kind == ToShard::Kind::kPause || message.kind == ToShard::Kind::kFollow;
  return moves && state_.GroupOf(message.partition).leading &&
         state_.parts.shard->keyspace().locks().locks_keys();
}

}  // namespace torc::cluster
