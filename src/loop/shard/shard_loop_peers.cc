// A shard's loop among others: commands that go to another shard and come from there, shards that
// are borrowed and lent. See engine/exchange.h and engine/world.h.

#include <algorithm>
#include <functional>
#include <utility>

#include "base/check.h"
#include "loop/shard/shard_loop.h"

namespace torc {

void ShardPool::Wake(size_t shard) {
  loops[shard]->loop().Wake();
}

void ShardLoop::Join(ShardPool* group) {
  pool_ = group;
  borrower_.Join(&group->world, &group->shards);
  remote_.Join(&group->world, &group->exchanges);
  shard_->services().router = &router_;
  shard_->ShareMemory(&group->ledger);
  order_.Join(group->holds, [this] {
    for (size_t i = 0; pool_ != nullptr && i < pool_->loops.size(); ++i) pool_->Wake(i);
  });
  std::vector<const ClientTable*> tables;
  for (const ShardLoop* loop : group->loops) tables.push_back(&loop->clients_);
  output_.Share(tables);
  limits_.Share(std::move(tables));
}

void ShardLoop::JoinCluster(cluster::ShardGroups* groups, std::optional<NodeAccess> access) {
  groups_ = groups;
  held_.JoinCluster(groups);
  borrower_.JoinCluster(groups);
  remote_.JoinCluster(groups);
  groups->thread_moves().set_serve_all(
      [this] { return remote_.ReceiveAll() && !remote_.has_late(); });
  using enum WriteOrder::Forwarded;
  order_.JoinCluster(&groups->calls().link(), !access                   ? kNone
                                              : access->for_all_clients ? kAll
                                                                        : kStandalone);
  if (!access) return;
  forwarder_ = std::make_unique<NodeForwarder>(NodeForwarder::Parts{.loop = loop_,
                                                                    .shard = shard_,
                                                                    .options = options_,
                                                                    .batch = &batch_,
                                                                    .groups = groups_,
                                                                    .remote = &remote_,
                                                                    .access = *std::move(access)});
  shard_->services().forwarder = forwarder_.get();
  remote_.OfferMovedTo(std::bind_front(&NodeForwarder::TakesOver, forwarder_.get()));
}

void ShardLoop::Part() {
  shard_->ShareMemory(nullptr);  // a loop that never ran has not said so
  remote_.Part();
  limits_.Share({});
  output_.Share({&clients_});
  pool_ = nullptr;
}

void ShardLoop::ReceiveBatches() {
  borrower_.EndSleep();
  const bool received = remote_.Receive();
  if (received) log_.SeeOthers();
  if (remote_.has_late() && !long_command_.is_paused()) [[unlikely]]
    long_command_.Run([this] { RunLate(); });
  if (received) {
    tick_.NoteActivity();
    idle_spin_.WorkBegins(shard_->clock().MonoNs(), options_->busy_poll_us * 1000);
    if (ready_.empty()) idle_spin_.WorkEnds(shard_->clock().MonoNs());
    remote_.Flush();
  }
  LendIfAsked();
}

void ShardLoop::RunLate() {
  while (!stop_requested() && remote_.RunNextLate()) {
    if (long_command_.TakeYield()) WakeEverywhere({WaitCause::kLongCommand});
    remote_.AnswerLate();
  }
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

// --- Lending and borrowing

void ShardLoop::LendIfAsked() {
  if (!borrower_.IsAsked()) return;
  batch_.GiveUpUnserved([this](Connection& connection) { Ready(&connection); });
  log_.HandOver();
  if (groups_ != nullptr) groups_->HandOver();
  remote_.Flush();
  borrower_.Lend();
  // Whoever had it may have left keys that expire soon.
  if (tick_.resting()) tick_.Hasten(IdleWaitMs());
}

void ShardLoop::RunBorrowed() {
  if (!borrower_.anybody_waits() || reborrowing_ || !borrower_.TakesTurn()) return;
  const ShardSet needed = borrower_.Needed();
  const bool needs_all = borrower_.NeedsAll();
  borrower_.Borrow(needed);
  if (needs_all) {
    borrower_.RunWithAll();
    remote_.Receive();
    if (!long_command_.is_paused()) RunLate();
  }
  batch_.Serve(borrower_.ReleaseWaiting());
  batch_.ParseNext(*shard_);
  batch_.ForEachWork([this] { Execute(); });
  if (!serves_busy()) borrower_.Return();
  batch_.GiveUpUnserved([&](Connection& connection) { borrower_.Await(connection, needed); });
  FinishBatch();
}

// Whether work of the process is due; the first shard looks after it.
void ShardLoop::WatchProcess() {
  background_steps_ = shard_->StepOwn();
  if (shard_->index() > 0 || process_work_asked_) return;
  const int64_t deadline_ns = shard_->next_deadline_ns();
  const bool wait_is_over =
      deadline_ns != BlockingTable::kNoDeadline && deadline_ns <= shard_->clock().MonoNs();
  if (!wait_is_over && !shard_->has_background_step()) return;
  process_work_asked_ = true;
  RunAlone([this] {
    process_work_asked_ = false;
    shard_->EndDueWaits();
    background_steps_ = shard_->StepBackground();
  });
}

bool ShardLoop::MayClose(Connection& connection) {
  const Session& session = connection.session();
  if (connection.closing) return false;
  if (session.replies.awaited() > 0) {
    connection.Kill();  // comes here again with the last of them
    return false;
  }
  if (IsEntangled(session) && !shard_->exclusive()) {
    connection.Kill();
    connection.closing = true;
    RunAlone([this, &connection] {
      connection.closing = false;
      Close(&connection);
    });
    return false;
  }
  if (connection.waiting == Waiting::kShards) borrower_.Forget(&connection);
  if (connection.waiting == Waiting::kRoom) remote_.Forget(&connection);
  return true;
}

}  // namespace torc
