// Commands that yield (command/yield/yielder.h): a whole turn of the loop runs on the stack of one, with
// its background work and all. What stands back is tried again when it is done, before its own
// client's next command.
//
// With several shards only what runs at its client's own shard or over borrowed ones, or was taken
// out of its batch, yields. Shards that were borrowed are given back meanwhile, and the next turn
// among those who want shards is waited for: so the shards are everybody's in between, and know for
// themselves which of their keys are locked. A shard whose command yields lends itself as always;
// who has borrowed it stands back from its locked keys.

#include <utility>

#include "loop/shard/shard_loop.h"
#include "node/groups/put_aside.h"

namespace torc {

bool ShardLoop::may_yield() const {
  return !serves_busy() && long_command_.may_yield();
}

void ShardLoop::Yield() {
  const cluster::ShardGroups::PutAside command(groups_);
  const bool is_first = long_command_.client() == nullptr && !remote_.running_late();
  // What its client was told before waits like every reply.
  if (groups_ != nullptr) is_first ? HoldForGroups(batch_.current()) : groups_->DropTouches();
  const ShardSet shards = borrower_.shards();
  const bool borrowed = borrower_.in_turn();
  long_command_.NoteYield();
  if (borrowed) {
    borrower_.Return();
  } else if (pool_ == nullptr) {
    shard_->SendBroadcasts();
  }
  log_.HandOver();
  if (is_first) BecomeBusy();
  TurnWithin();
  if (borrowed) {
    reborrowing_ = true;
    while (!borrower_.TakesTurn()) TurnWithin();
    reborrowing_ = false;
    borrower_.Borrow(shards);
  }
  work_began_ns_ = shard_->clock().MonoNs();
}

void ShardLoop::TurnWithin() {
  CommandBatch outer = std::exchange(batch_, {});
  const EventLoop::NestedTurn turn = loop_->BeginNestedTurn();
  Outbox::Suspended suspended = shard_->outbox().Suspend();
  loop_->RunOnce(EventLoop::Wait::kDontWait);
  BeginTurn();
  if (!ready_.empty()) ExecuteReady();
  EndTurn();
  shard_->outbox().Resume(std::move(suspended));
  loop_->EndNestedTurn(turn);
  batch_ = std::move(outer);
}

void ShardLoop::WakeEverywhere(WaitCauses causes) {
  WakeHere(causes);
  if (pool_ == nullptr) return;
  for (ShardLoop* loop : pool_->loops) {
    if (loop != this) router_.Notify(loop->shard_->index(), [=] { loop->WakeHere(causes); });
  }
}

void ShardLoop::WakeHere(WaitCauses causes) {
  WakeParked(causes);
  if (pool_ != nullptr && shard_->has_unserved()) RunAlone([this] { shard_->ServeUnserved(); });
}

void ShardLoop::RunLate() {
  while (!stop_requested() && remote_.RunNextLate()) {
    if (long_command_.TakeYield()) WakeEverywhere({WaitCause::kLongCommand});
    remote_.AnswerLate();
  }
}

}  // namespace torc
