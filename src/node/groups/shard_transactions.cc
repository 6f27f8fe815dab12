#include "node/groups/shard_transactions.h"

#include <algorithm>
#include <utility>

#include "command/dispatch/routing.h"
#include "node/coordinator/node_calls.h"
#include "node/reads/local_reads.h"
#include "node/shard/warm_copies.h"
#include "node/wire/txn_times.h"

namespace torc::cluster {
namespace {

constexpr size_t kInboxRoomMax = 512;

}  // namespace

ShardTransactions::ShardTransactions(ShardState* state, std::function<uint64_t()> end_run)
    : state_(state), link_(state, std::move(end_run)), scratch_(state->parts) {
  state_->receipts = &receipts_;
  state_->txn_link = &link_;
}

void ShardTransactions::Lead(PartitionId partition) {
  participant_.Lead(partition);
  receipts_.Lead(partition);
  if (participant_.has_interests()) look_at_ = std::min(look_at_, link_.now() + kWaitPollUs);
}

void ShardTransactions::HandOver(PartitionId partition) {
  if (!MustStandStill()) participant_.HandOver(partition);
}

void ShardTransactions::Follow(PartitionId partition) {
  key_leases_.Follow(partition);
  participant_.Follow(partition);
  receipts_.Follow(partition);
}

void ShardTransactions::Receive(NodeId from, std::string_view bytes) {
  std::optional<TxnMessage> message = DecodeTxnMessage(bytes);
  if (!message.has_value()) return;
  message->from.node = from;
  link_.inbox().push_back(*std::move(message));
}

bool ShardTransactions::MustStandStill() const {
  Shard& shard = *state_->parts.shard;
  return shard.yielding() || shard.keyspace().locks().keys_are_locked() ||
         !shard.gate().busy.empty() || shard.gate().has_ended;
}

bool ShardTransactions::has_work() const {
  const bool has_any = !link_.inbox().empty() || coordinator_.has_work() ||
                       participant_.has_work() || state_->locks.has_resumed() ||
                       state_->locks.has_recalled() || state_->locks.is_courtesy_over() ||
                       listeners_.has_flushed();
  return has_any && !MustStandStill();
}

MonoUs ShardTransactions::due() const {
  const MonoUs all_at = has_asked_for_all_ ? MonoUs(INT64_MAX) : std::min(listen_at_, deferred_at_);
  const MonoUs due =
      std::min({look_at_, all_at, coordinator_.due(), receipts_.due(), key_leases_.due(),
                leased_replies_.due(), state_->metadata_hold.due()});
  const bool is_late = due != MonoUs(INT64_MAX) && MustStandStill();
  return is_late ? std::max(due, link_.now() + kTxnRetryUs) : due;
}

// A commit may concern clients of other shards: those that are blocked on a key, or have it in a cache.
bool ShardTransactions::NeedsAllShards(const TxnMessage& message) const {
  if (state_->parts.shard->exclusive()) return false;
  if (message.kind == TxnMessage::Kind::kRead) return !state_->reads->HoldsKeysOf(message);
  if (message.kind >= TxnMessage::Kind::kNodeCall && message.kind < TxnMessage::Kind::kAnswer)
    return NodeCallNeedsAll(message);
  return (message.kind == TxnMessage::Kind::kDecide || message.kind == TxnMessage::Kind::kCommit) &&
         AnybodyObserves(state_->parts.shard->services());
}

bool ShardTransactions::PassOn(TxnMessage* message) {
  const bool is_for_partition = message->kind < TxnMessage::Kind::kNodeCall ||
                                message->kind == TxnMessage::Kind::kLeaseAsk ||
                                message->kind == TxnMessage::Kind::kReadKeys;
  if (!is_for_partition || message->partition.value() >= state_->groups.size()) return false;
  const ShardState& owner = state_->Of(message->partition);
  if (&owner == state_) return false;
  state_->parts.shard->services().router->Notify(
      owner.parts.shard->index(), [link = owner.txn_link, passed = std::move(*message)]() mutable {
        link->inbox().push_back(std::move(passed));
      });
  return true;
}

void ShardTransactions::Deliver(TxnMessage&& message) {
  if (PassOn(&message)) return;
  if (NeedsAllShards(message)) {
    for_all_shards_.push_back(std::move(message));
  } else if (message.kind == TxnMessage::Kind::kRead) {
    state_->reads->Answer(message);
  } else if (message.kind == TxnMessage::Kind::kReadAnswer) {
    coordinator_.Receive(std::move(message));
  } else if (message.kind == TxnMessage::Kind::kTouched) {
    for (const std::string& batch : message.answers) TouchKeys(state_, batch);
  } else if (message.kind == TxnMessage::Kind::kReadKeys) {
    WarmReadKeys(*state_, message);
  } else if (message.kind >= TxnMessage::Kind::kLeaseAsk) {
    if (message.steps.empty() || message.steps[0].args.empty()) return;
    const bool is_for_leader = message.kind == TxnMessage::Kind::kLeaseAsk ||
                               message.kind == TxnMessage::Kind::kLeaseReturn;
    is_for_leader ? key_leases_.Receive(message) : leased_replies_.Receive(std::move(message));
  } else if (message.kind >= TxnMessage::Kind::kAnswer) {
    coordinator_.Receive(std::move(message));
  } else if (message.kind >= TxnMessage::Kind::kNodeCall) {
    ServeOrDefer(std::move(message), link_.now());
  } else {
    participant_.Receive(std::move(message));
  }
}

void ShardTransactions::ServeOrDefer(TxnMessage&& node_call, MonoUs arrived) {
  if (!NodeCallAwaitsIntents(link_, node_call, arrived)) return ServeNodeCall(&link_, node_call);
  deferred_.emplace_back(std::move(node_call), arrived);
  deferred_at_ = link_.now() + kIntentLookUs;
}

// What the shard sends to itself meanwhile waits for the next call: its clients have a turn first.
void ShardTransactions::WorkOn() {
  if (MustStandStill()) return;
  link_.Release();
  if (state_->parts.shard->exclusive()) {
    for (TxnMessage& message : std::exchange(for_all_shards_, {})) Deliver(std::move(message));
  }
  std::vector<TxnMessage> arrived = std::exchange(link_.inbox(), {});
  link_.inbox().reserve(std::min(arrived.size(), kInboxRoomMax));
  for (TxnMessage& message : arrived) Deliver(std::move(message));
  if (!deferred_.empty() && state_->parts.shard->exclusive()) {
    deferred_at_ = MonoUs(INT64_MAX);
    for (auto& [call, since] : std::exchange(deferred_, {})) ServeOrDefer(std::move(call), since);
  }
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
  if (participant_.has_interests()) look_at_ = std::min(look_at_, now + kWaitPollUs);
  listeners_.EndTurn();
  if (now >= listen_at_ && state_->parts.shard->exclusive()) listen_at_ = listeners_.Look();
  if (listen_at_ == MonoUs(INT64_MAX) && listeners_.is_needed()) listen_at_ = now + kListenRenewUs;
  const bool needs_all = now >= std::min(listen_at_, deferred_at_) || !for_all_shards_.empty() ||
                         coordinator_.needs_all_shards();
  if (!needs_all || std::exchange(has_asked_for_all_, true)) return;
  state_->parts.run_alone([this] {
    has_asked_for_all_ = false;
    if (MustStandStill()) look_at_ = std::min(look_at_, link_.now() + kTxnRetryUs);
    WorkOn();
  });
}

}  // namespace torc::cluster
