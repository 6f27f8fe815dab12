#pragma once

// ShardBorrower: a shard's side of borrowing and lending (engine/world.h). What needs other shards
// gathers here until the shard's turn comes; then one borrow serves all of it. A borrowed shard
// stands still, and its data is this thread's to work on.
//
// Invariants: shards() always has the own one; it has others only while in_turn().

#include <cstddef>
#include <functional>
#include <utility>
#include <vector>

#include "aof/shard_aof.h"
#include "engine/shard.h"
#include "engine/world.h"
#include "loop/connection.h"
#include "node/groups/shard_groups.h"

namespace torc {

class ShardBorrower {
 public:
  // Both must outlive it.
  ShardBorrower(Shard* shard, ShardAof* log)
      : shard_(shard), log_(log), own_(ShardSet::One(shard->index())), shards_(own_) {}
  // There are others: all shards of the process, by index. Both must outlive it.
  void Join(World* world, const std::vector<Shard*>* all) {
    world_ = world;
    all_ = all;
  }
  // The shard's partitions are a cluster's.
  void JoinCluster(cluster::ShardGroups* groups) { groups_ = groups; }

  // --- What waits for shards
  // Runs once all are borrowed.
  void RunAlone(std::function<void()> work) { alone_.push_back(std::move(work)); }
  // A request of another shard's client concerns the whole process.
  void WantAll() { wants_all_ = true; }
  bool wants_all() const { return wants_all_; }
  // The connection's next command waits for these.
  void Await(Connection& connection, ShardSet shards);
  bool anybody_waits() const { return !waiting_.empty() || NeedsAll(); }
  // All shards of the process.
  ShardSet all() const { return world_->all(); }
  // What must be borrowed for all that waits.
  ShardSet Needed() const;
  bool NeedsAll() const { return !alone_.empty() || wants_all_ || shard_->has_pending_news(); }
  // Runs the work of RunAlone, and tells what was kept until now. With all shards.
  void RunWithAll();
  // They wait no longer; the caller empties the list.
  std::vector<Connection*>* ReleaseWaiting();
  void Forget(Connection* connection) { std::erase(waiting_, connection); }

  // --- Borrowing
  // Draws a ticket, unless there is one. True once its number has come up.
  bool TakesTurn() { return world_->TakesTurn(shard_->index()); }
  // All shards of the set are ours until Return. Only in turn.
  void Borrow(ShardSet shards);
  // The same within a command, in addition to those it has: its time goes on.
  void BorrowMore(ShardSet shards);
  void Return();
  // What this thread may work on now.
  ShardSet shards() const { return shards_; }
  bool Has(ShardSet shards) const { return shards_.Contains(shards); }
  // Only one shard of the process is.
  bool in_turn() const { return shard_->services().has_turn; }

  // --- Lending
  bool IsAsked() const { return world_->IsAsked(shard_->index()); }
  // Stands still until it is given back. Everything that was changed must be handed over.
  void Lend();
  // From BeginSleep on the others wake this shard when they have something for it. After it, it has
  // to look once more whether it may sleep.
  void BeginSleep() { world_->BeginSleep(shard_->index()); }
  bool MaySleep() {
    return !world_->MayNotSleep(shard_->index()) && !(anybody_waits() && TakesTurn());
  }
  void EndSleep() { world_->EndSleep(shard_->index()); }

 private:
  void Adopt(ShardSet shards);

  Shard* shard_;
  ShardAof* log_;
  World* world_ = nullptr;                  // null: there is one shard
  cluster::ShardGroups* groups_ = nullptr;  // null: this is no cluster's node
  const std::vector<Shard*>* all_ = nullptr;
  const ShardSet own_;
  ShardSet shards_;
  std::vector<Shard*> borrowed_;
  std::vector<Connection*> waiting_;
  std::vector<std::function<void()>> alone_;
  bool wants_all_ = false;
};

}  // namespace torc
