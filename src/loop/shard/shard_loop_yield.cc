// A command that takes long lets others be served by turns of the loop on its own stack: one over large
// values yields (command/yield/yielder.h), and a slow script has the others hear BUSY.
//
// The execute phase may have been in the middle of a batch. What ran before the command is finished first;
// what comes behind it goes back to where it came from, to be parsed again. So the command's own connection
// is the only one in hand, and it reads nothing until it is done: its arguments lie where they were received.
//
// A script has all shards to itself. The others stand still, so this thread turns their loops, too: every
// client hears BUSY, and SCRIPT KILL may come from anywhere.
//
// Of the other commands only what runs at its client's own shard or over borrowed ones, or was taken
// out of its batch, yields. Shards that were borrowed are given back meanwhile, and the next turn
// among those who want shards is waited for: so the shards are everybody's in between, and know for
// themselves which of their keys are locked. A shard whose command yields lends itself as always;
// who has borrowed it stands back from its locked keys.

#include <utility>

#include "loop/shard/shard_loop.h"

namespace torc {

void ShardLoop::BecomeBusy() {
  const Work current = batch_.CutAtCurrent([this](Connection& connection) { Ready(&connection); });
  held_.HoldForLog(batch_.works());
  SendReplies();
  for (const Work& work : batch_.works()) Finish(work);
  batch_.KeepOnly(current);
  long_command_.Begin(current.connection);
}

void ShardLoop::EndBusy() {
  if (long_command_.TakeYield()) WakeEverywhere({WaitCause::kLongCommand});
  const auto [client, became_ready] = long_command_.End(remote_.spare_slots());
  if (became_ready) Ready(client);
}

void ShardLoop::StopOthers() {
  if (pool_ != nullptr && !shard_->exclusive()) borrower_.BorrowMore(borrower_.all());
}

void ShardLoop::ServeOthers() {
  const cluster::ClientRun::PutAside command(groups_ == nullptr ? nullptr : &groups_->run());
  const bool is_first = long_command_.client() == nullptr;
  if (groups_ != nullptr) is_first ? held_.HoldForGroups(batch_.current()) : groups_->run().Drop();
  if (is_first) BecomeBusy();
  if (pool_ == nullptr) return TurnWithin();
  for (ShardLoop* loop : pool_->loops) loop->TurnWithin();
}

bool ShardLoop::stop_requested() const {
  return (pool_ == nullptr ? *loop_ : *pool_->loops[0]->loop_).stop_requested();
}

bool ShardLoop::may_yield() const {
  return !serves_busy() && long_command_.may_yield();
}

void ShardLoop::Yield() {
  const cluster::ClientRun::PutAside command(groups_ == nullptr ? nullptr : &groups_->run());
  const bool is_first = long_command_.client() == nullptr && !remote_.running_late();
  // What its client was told before waits like every reply.
  if (groups_ != nullptr) is_first ? held_.HoldForGroups(batch_.current()) : groups_->run().Drop();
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
  // Beside a script there is no background work, and nothing that changes data.
  const bool only_answers = serves_busy();
  only_answers ? BeginBusyTurn() : BeginTurn();
  // One round: what a client has sent beyond it comes with the next.
  if (!ready_.empty()) ExecuteReady();
  if (!only_answers) {
    EndTurn();
  } else if (pool_ != nullptr) {
    remote_.Flush();
  }
  shard_->outbox().Resume(std::move(suspended));
  loop_->EndNestedTurn(turn);
  batch_ = std::move(outer);
}

void ShardLoop::BeginBusyTurn() {
  if (log_.BeginTurn(shard_->now())) held_.ReleaseHeld();
  if (pool_ != nullptr) {
    // Nobody waits for shards now: what these clients want is refused.
    for (Connection* connection : std::exchange(*borrower_.ReleaseWaiting(), {})) Ready(connection);
    remote_.Receive();
  }
  CollectOutput();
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
