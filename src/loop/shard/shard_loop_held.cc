// ShardLoop: replies that wait, for the log's disk or until the groups of a cluster have agreed.

#include <functional>
#include <utility>
#include <vector>

#include "loop/shard/shard_loop.h"

namespace torc {

// One hold for all that a client got this turn: the last of what it tells lies behind the rest.
void ShardLoop::HoldReplies() {
  for (const Work& work : batch_.works()) {
    Session& session = work.connection->session();
    session.replies.HoldNew(std::exchange(session.tells_data, false) ? log_.awaited() : 0);
  }
}

void ShardLoop::JoinCluster(cluster::ShardGroups* groups, std::optional<NodeAccess> access) {
  groups_ = groups;
  borrower_.JoinCluster(groups);
  remote_.JoinCluster(groups);
  groups->thread_moves().set_serve_all([this] {
    const LongCommand::MustFinish must_finish(&long_command_);
    return remote_.ReceiveAll() && !remote_.has_late();
  });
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

void ShardLoop::HoldForGroups(const Work& work) {
  Session& session = work.connection->session();
  const bool is_told = work.command_count == 0 || session.subscriptions != nullptr ||
                       session.tracking != nullptr || session.monitor;
  if (session.standalone) groups_->load().NoteBound();
  session.replies.HoldNew(groups_->run().End(is_told && session.replies.has_new()));
}

void ShardLoop::ReleaseHeld() {
  std::vector<Connection*> held;
  held.swap(held_);
  for (Connection* connection : held) {
    connection->held = false;
    if (groups_ != nullptr) connection->KillIfTicketFailed(&groups_->waits());
    Ready(connection);
  }
}

void ShardLoop::DropHeld() {
  for (Connection* connection : held_) connection->Kill();
  ReleaseHeld();
}

}  // namespace torc
