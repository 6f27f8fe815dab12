#include "node/groups/client_run.h"

#include <utility>

namespace torc::cluster {

uint64_t ClientRun::End(bool is_told) {
  ReplyWaits& replies = state_->replies;
  load_->EndRun();
  replies.touched().set_has_early_read(false);
  // The partition of such images may move soon.
  state_->keyspace().undo().ForgetLogged();
  if (is_told) {
    for (const PartitionId partition : state_->groups.Unsettled()) replies.touched().Add(partition);
  }
  // Publish the setting before the reply to CONFIG SET, and before any read that depends on it.
  const bool reads_by_lease = state_->parts.options->reads_by_lease;
  if (state_->shared().lease_trust.is_configured != reads_by_lease)
    state_->shared().lease_trust.is_configured = reads_by_lease;
  if (replies.touched().list().empty() && metadata_->unawaited_count() == 0 &&
      !state_->available.waits().awaits())
    return 0;
  size_t missing = replies.CountAwaited() + metadata_->unawaited_count();
  missing += state_->available.waits().CountAwaited();
  if (missing == 0) return 0;
  const GroupWait wait{state_->index(), replies.tickets().Open(static_cast<uint32_t>(missing))};
  state_->available.waits().Hold(wait);
  replies.Hold(wait);
  metadata_->Await(wait);
  return wait.ticket | CommitWaits::kTicketBit;
}

void ClientRun::Drop() {
  state_->replies.touched().Clear();
  state_->available.waits().set_awaited({});
}

void ClientRun::EndBorrow() {
  state_->available.waits().EndBorrow();
  state_->replies.touched().EraseIf(
      [this](PartitionId partition) { return &state_->Of(partition) != state_; });
  state_->ForEachHeld([](ShardState& shard) {
    shard.keyspace().undo().ForgetLogged();
    shard.post.HandOver();
  });
}

ClientRun::PutAside::PutAside(ClientRun* run) : state_(run == nullptr ? nullptr : run->state_) {
  if (state_ == nullptr) return;
  // These stay in place as well: the client's earlier replies are about to be held for them.
  touched_ = state_->replies.touched().list();
  wanted_ = state_->replies.wanted();
  awaited_ = state_->available.waits().awaited();
  state_->ForEachHeld([this](ShardState& shard) {
    UndoLog& undo = *shard.keyspace().undo().log();
    if (!undo.empty()) images_.emplace_back(&shard.keyspace(), std::exchange(undo, {}));
  });
}

ClientRun::PutAside::~PutAside() {
  if (state_ == nullptr) return;
  for (auto& [keyspace, images] : images_) {
    keyspace->undo().ForgetLogged();
    *keyspace->undo().log() = std::move(images);
  }
  state_->replies.Want(wanted_);
  state_->available.waits().set_awaited(std::move(awaited_));
  // The resumed command's reply must wait for what it reads.
  for (const PartitionId partition : touched_) {
    if (state_->Holds(partition)) state_->replies.touched().Add(partition);
  }
}

}  // namespace torc::cluster
