// A command that takes long yields: it pauses on its own stack (loop/long_command.h), and each turn ends with a
// slice of it. Its work leaves the batch for one of its own, and the rest of the turn goes on as usual.
//
// A command over large values gives back the shards that it had borrowed, and borrows them again for each
// slice. In between they know for themselves which of their keys are locked.
//
// A slow script keeps all shards, and its changes are half done. So until it ends a turn only answers BUSY,
// and since the other shards stand still, it does so for their clients too: SCRIPT KILL may come from anywhere.

#include <utility>

#include "host/crash_report.h"
#include "loop/shard/shard_loop.h"

namespace torc {

// --- On the command's stack

void ShardLoop::StopOthers() {
  if (pool_ != nullptr && !shard_->exclusive()) borrower_.BorrowMore(borrower_.all());
}

bool ShardLoop::stop_requested() const {
  return (pool_ == nullptr ? *loop_ : *pool_->loops[0]->loop_).stop_requested();
}

void ShardLoop::Yield() {
  const cluster::ClientRun::PutAside run(groups_ == nullptr ? nullptr : &groups_->run());
  const bool is_first = long_command_.client() == nullptr && !remote_.running_late();
  // The client's earlier replies wait for the groups like all others.
  if (groups_ != nullptr) is_first ? held_.HoldForGroups(batch_.current()) : groups_->run().Drop();
  long_command_shards_ = borrower_.in_turn() ? borrower_.shards() : ShardSet();
  Outbox::Suspended suspended = shard_->outbox().Suspend();
  // For a crash report: a slow script is still all that works on the data.
  const ExecutingCommand executing =
      NoteExecuting(serves_busy() ? NowExecuting() : ExecutingCommand());
  long_command_.Pause();
  NoteExecuting(executing);
  shard_->outbox().Resume(std::move(suspended));
}

void ShardLoop::EndLongCommand() {
  if (long_command_.TakeYield()) WakeEverywhere({WaitCause::kLongCommand});
  const auto [client, became_ready] = long_command_.End(remote_.spare_slots());
  if (became_ready) Ready(client);
}

// --- On the loop's stack

void ShardLoop::ExecuteOnOwnStack() {
  if (long_command_.Run([this] { ExecuteCurrent(); })) return;
  long_command_.Begin(batch_.current().connection);
  batch_.CutAtCurrent(&long_batch_, [this](Connection& connection) { Ready(&connection); });
  loop_->PinReads(true);
}

bool ShardLoop::ResumeLongCommand() {
  if (!long_command_shards_.empty() && !borrower_.in_turn()) {
    reborrowing_ = !borrower_.TakesTurn();
    if (reborrowing_) return false;
    borrower_.Borrow(long_command_shards_);
  }
  const bool has_client = long_command_.client() != nullptr;
  std::swap(batch_, long_batch_);
  const bool has_ended = long_command_.Resume();
  if (borrower_.in_turn() && !serves_busy()) borrower_.Return();
  if (has_ended && has_client) {
    HandOverEffects();
    FinishBatch();
    loop_->PinReads(false);
  }
  std::swap(batch_, long_batch_);
  return has_ended;
}

void ShardLoop::AnswerBusy() {
  if (log_.BeginTurn(shard_->now())) held_.ReleaseHeld();
  if (pool_ != nullptr) {
    // Nobody waits for shards now: what these clients want is refused.
    for (Connection* connection : std::exchange(*borrower_.ReleaseWaiting(), {})) Ready(connection);
    remote_.Receive();
  }
  CollectOutput();
  if (!ready_.empty()) ExecuteReady();
  if (pool_ != nullptr) remote_.Flush();
}

void ShardLoop::BusyTurn() {
  AnswerBusy();
  if (pool_ == nullptr) return;
  for (ShardLoop* other : pool_->loops) {
    if (other == this) continue;
    other->loop_->RunOnce(EventLoop::Wait::kDontWait);
    other->AnswerBusy();
    other->loop_->EndTurn();
  }
}

}  // namespace torc
