#include "loop/shard_borrower.h"

namespace torc {

void ShardBorrower::Await(Connection& connection, ShardSet shards) {
  connection.waiting = Waiting::kShards;
  connection.wanted_shards = shards;
  waiting_.push_back(&connection);
}

ShardSet ShardBorrower::Needed() const {
  if (NeedsAll()) return world_->all();
  ShardSet needed = own_;
  for (const Connection* connection : waiting_) needed = needed | connection->wanted_shards;
  return needed;
}

void ShardBorrower::RunWithAll() {
  std::vector<std::function<void()>> alone;
  alone.swap(alone_);
  for (const auto& work : alone) work();
  shard_->SendPendingNews();
  wants_all_ = false;
}

std::vector<Connection*>* ShardBorrower::ReleaseWaiting() {
  for (Connection* connection : waiting_) connection->waiting = Waiting::kNothing;
  return &waiting_;
}

void ShardBorrower::Borrow(ShardSet shards) {
  log_->HandOver();
  world_->Borrow(shard_->index(), shards);
  log_->SeeOthers();
  shard_->SetTurn(true);
  shard_->BeginTurn();
  Adopt(shards);
}

void ShardBorrower::BorrowMore(ShardSet shards) {
  if (Has(shards)) return;
  world_->Borrow(shard_->index(), shards);
  log_->SeeOthers();
  Adopt(shards_ | shards);
}

void ShardBorrower::Adopt(ShardSet shards) {
  (shards - shards_).ForEach([this](size_t shard) {
    borrowed_.push_back((*all_)[shard]);
    shard_->Adopt(*borrowed_.back());
  });
  shards_ = shards;
  if (shards == world_->all()) shard_->SetExclusive(true);
}

void ShardBorrower::Return() {
  shard_->SendBroadcasts();
  const bool exclusive = shards_ == world_->all();
  log_->HandOver();
  if (groups_ != nullptr) groups_->run().EndBorrow();
  if (exclusive) shard_->SetExclusive(false);
  shard_->GiveBack(borrowed_);
  borrowed_.clear();
  shards_ = own_;
  shard_->SetTurn(false);
  world_->Return(shard_->index());
}

void ShardBorrower::Lend() {
  world_->Lend(shard_->index());
  log_->SeeOthers();
  shard_->BeginTurn();
}

}  // namespace torc
