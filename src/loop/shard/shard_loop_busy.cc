// A command that takes long: a script. Others are served within it, by turns of the loop on its own
// stack. Only what the gate lets through runs; the rest hears BUSY.
//
// The execute phase may have been in the middle of a batch. What ran before the command is finished
// first; what comes behind it goes back to where it came from, to be parsed again. So the command's
// own connection is the only one in hand, and it reads nothing until it is done: its arguments lie
// where they were received.
//
// With several shards a script has all of them to itself. The others stand still, so this thread
// turns their loops, too: every client hears BUSY, and SCRIPT KILL may come from anywhere.

#include <utility>

#include "base/log.h"
#include "loop/shard/shard_loop.h"
#include "node/groups/put_aside.h"

namespace torc {

void ShardLoop::BecomeBusy() {
  const Work current = batch_.CutAtCurrent([this](Connection& connection) { Ready(&connection); });
  if (log_.attached()) HoldReplies();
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
  const cluster::ShardGroups::PutAside command(groups_);
  const bool is_first = long_command_.client() == nullptr;
  if (groups_ != nullptr) is_first ? HoldForGroups(batch_.current()) : groups_->DropTouches();
  if (is_first) BecomeBusy();
  if (pool_ == nullptr) return ServeWithinBusy();
  for (ShardLoop* loop : pool_->loops) loop->ServeWithinBusy();
}

bool ShardLoop::stop_requested() const {
  return (pool_ == nullptr ? *loop_ : *pool_->loops[0]->loop_).stop_requested();
}

void ShardLoop::ServeWithinBusy() {
  const EventLoop::NestedTurn turn = loop_->BeginNestedTurn();
  loop_->RunOnce(EventLoop::Wait::kDontWait);
  if (log_.BeginTurn(shard_->now())) ReleaseHeld();
  Outbox::Suspended suspended = shard_->outbox().Suspend();
  if (pool_ != nullptr) {
    // Nobody waits for shards now: what these clients want is refused.
    std::vector<Connection*> waiting;
    waiting.swap(*borrower_.ReleaseWaiting());
    for (Connection* connection : waiting) Ready(connection);
    remote_.Receive();
  }
  CollectOutput();
  // One round: what a client has sent beyond it comes with the next.
  if (!ready_.empty()) {
    CommandBatch outer = std::exchange(batch_, {});
    ExecuteReady();
    batch_ = std::move(outer);
  }
  if (pool_ != nullptr) remote_.Flush();
  shard_->outbox().Resume(std::move(suspended));
  loop_->EndNestedTurn(turn);
}

}  // namespace torc
