// ShardGroups: a command that lets others run in its middle (loop/long_command.h).

#include <utility>

#include "node/shard/put_aside.h"
#include "node/shard/shard_groups.h"

namespace torc::cluster {

ShardGroups::PutAside::PutAside(ShardGroups* groups) : groups_(groups) {
  if (groups == nullptr) return;
  slot_ = groups->slot_;
  write_copies_ = groups->write_copies_;
  last_changed_ = groups->last_changed_;
  awaited_ = groups->available_.Exchange({});
  groups->ForEachHeld([this](ShardGroups& shard) {
    if (!shard.undo_.empty()) images_.emplace_back(&shard, std::exchange(shard.undo_, {}));
  });
}

ShardGroups::PutAside::~PutAside() {
  if (groups_ == nullptr) return;
  for (auto& [shard, images] : images_) {
    shard->parts_.shard->keyspace().Forget(shard->undo_.TakeAll());
    shard->undo_ = std::move(images);
  }
  groups_->slot_ = slot_;
  groups_->write_copies_ = write_copies_;
  groups_->last_changed_ = last_changed_;
  groups_->available_.Exchange(awaited_);
  // Its own reply has to wait for what it reads.
  if (slot_ == kNoSlot) return;
  const PartitionId partition = groups_->PartitionOfSlot(slot_);
  if (groups_->Holds(partition)) groups_->touched_.Add(partition);
}

void ShardGroups::DropTouches() {
  touched_.Clear();
  available_.Exchange({});
}

bool ShardGroups::MustWait(const ToShard& message) const {
  if (awaits_seed_) return true;
  const bool moves =
      message.kind == ToShard::Kind::kSave || message.kind == ToShard::Kind::kSaveSome ||
      message.kind == ToShard::Kind::kPause || message.kind == ToShard::Kind::kFollow;
  return moves && GroupOf(message.partition).leading && parts_.shard->keyspace().locks_keys();
}

}  // namespace torc::cluster
