#include "node/groups/shard_calls.h"

#include <algorithm>
#include <utility>

#include "node/warming/warm_copies.h"
#include "node/wire/txn_times.h"

namespace torc::cluster {

ShardCalls::ShardCalls(ShardState* state, std::function<uint64_t()> end_run, CopyApplier* applier)
    : state_(state),
      link_(state, std::move(end_run)),
      scratch_(state->parts),
      local_reads_(&link_, applier) {
  ServeWarmKeys(&link_);
}

void ShardCalls::Lead(PartitionId partition) {
  participant_.Lead(partition);
  receipts_.Lead(partition);
  if (participant_.has_interests()) look_at_ = std::min(look_at_, link_.now() + kWaitRenewUs);
}

void ShardCalls::HandOver(PartitionId partition) {
  if (!MustStandStill()) participant_.HandOver(partition);
}

void ShardCalls::Follow(PartitionId partition) {
  key_leases_.Follow(partition);
  participant_.Follow(partition);
  receipts_.Follow(partition);
  events_.Drop(partition);
}

bool ShardCalls::MustStandStill() const {
  Shard& shard = state_->shard();
  return shard.yielding() || shard.keyspace().locks().keys_are_locked() ||
         !shard.gate().busy.empty() || shard.gate().has_ended;
}

bool ShardCalls::has_work() const {
  const bool has_any = link_.has_arrivals() || coordinator_.has_work() || participant_.has_work() ||
                       state_->locks.has_resumed() || state_->locks.has_recalled() ||
                       state_->locks.is_courtesy_over() || listeners_.has_flushed();
  return has_any && !MustStandStill();
}

MonoUs ShardCalls::due() const {
  const MonoUs all_at =
      has_asked_for_all_ ? MonoUs(INT64_MAX) : std::min(listen_at_, node_calls_.due());
  const MonoUs due =
      std::min({look_at_, all_at, coordinator_.due(), receipts_.due(), key_leases_.due(),
                leased_replies_.due(), state_->metadata_hold.due()});
  const bool is_late = due != MonoUs(INT64_MAX) && MustStandStill();
  return is_late ? std::max(due, link_.now() + kTxnRetryUs) : due;
}

void ShardCalls::WorkOn() {
  if (MustStandStill()) return;
  link_.Release();
  link_.Deliver();
  node_calls_.ServeDeferred();
  const MonoUs now = link_.now();
  if (now >= look_at_) {
    look_at_ = MonoUs(INT64_MAX);
    participant_.Look();
  }
  receipts_.Look(now);
  key_leases_.Look(now);
  leased_replies_.Look(now);
  participant_.GrantWaiting();
  coordinator_.Advance();
  state_->metadata_hold.Look(now);
  if (!participant_.is_idle()) look_at_ = std::min(look_at_, now + kTxnLookUs);
  if (participant_.has_interests()) look_at_ = std::min(look_at_, now + kWaitRenewUs);
  listeners_.EndTurn();
  if (now >= listen_at_ && state_->shard().exclusive()) listen_at_ = listeners_.Look();
  if (listen_at_ == MonoUs(INT64_MAX) && listeners_.is_needed()) listen_at_ = now + kListenRenewUs;
  const bool needs_all = now >= std::min(listen_at_, node_calls_.due()) ||
                         link_.needs_all_shards() || coordinator_.needs_all_shards();
  if (!needs_all || std::exchange(has_asked_for_all_, true)) return;
  state_->parts.run_alone([this] {
    has_asked_for_all_ = false;
    if (MustStandStill()) look_at_ = std::min(look_at_, link_.now() + kTxnRetryUs);
    WorkOn();
  });
}

}  // namespace torc::cluster
