#pragma once

// HeldReplies: the replies of a shard's clients that wait, for the log's disk or until the groups of a
// cluster have agreed.

#include <span>
#include <vector>

#include "aof/logged_shard.h"
#include "loop/command_batch.h"
#include "net/event_loop.h"
#include "node/groups/shard_groups.h"

namespace torc {

class HeldReplies final : public LoggedShard {
 public:
  // All must outlive it.
  HeldReplies(EventLoop* loop, ShardAof* log, ConnectionOwner* owner)
      : loop_(loop), log_(log), owner_(owner) {}
  void JoinCluster(cluster::ShardGroups* groups) { groups_ = groups; }

  // How far log and groups have come.
  ReplyGate Reached() const {
    return {log_->reached(), groups_ == nullptr ? nullptr : &groups_->waits()};
  }
  // Makes the new replies of these clients wait for the log, if there is one.
  void HoldForLog(std::span<const CommandBatch::Work> works);
  // In a cluster, makes those of `work`, just run, wait for the groups.
  void HoldForGroups(const CommandBatch::Work& work);
  // After the client's replies were sent as far as they could be: it is made ready again when more can.
  // False if the outcome of one will never be known, and the connection has to be closed.
  bool Watch(Connection& connection) {
    return !connection.session().replies.held() || WatchHeld(connection);
  }
  // Before a connection is closed.
  void Forget(Connection* connection) {
    if (connection->held) std::erase(held_, connection);
  }

  // --- LoggedShard
  ShardAof& log() override { return *log_; }
  void Wake() override { loop_->Wake(); }
  void ReleaseHeld() override;
  void DropHeld() override;

 private:
  bool WatchHeld(Connection& connection);

  EventLoop* loop_;
  ShardAof* log_;
  ConnectionOwner* owner_;
  cluster::ShardGroups* groups_ = nullptr;
  std::vector<Connection*> held_;
};

}  // namespace torc
