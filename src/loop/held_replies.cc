#include "loop/held_replies.h"

#include <utility>

namespace torc {

// One hold for all that a client got this turn: the last of what it tells lies behind the rest.
void HeldReplies::HoldForLog(std::span<const CommandBatch::Work> works) {
  if (!log_->attached()) return;
  for (const CommandBatch::Work& work : works) {
    Session& session = work.connection->session();
    session.replies.HoldNew(std::exchange(session.tells_data, false) ? log_->awaited() : 0);
  }
}

void HeldReplies::HoldForGroups(const CommandBatch::Work& work) {
  Session& session = work.connection->session();
  const bool is_told = work.command_count == 0 || session.subscriptions != nullptr ||
                       session.tracking != nullptr || session.monitor;
  if (session.standalone) groups_->load().NoteBound();
  session.replies.HoldNew(groups_->run().End(is_told && session.replies.has_new()));
}

bool HeldReplies::WatchHeld(Connection& connection) {
  // A ticket may have failed while its replies stood behind one from another shard or node.
  if (groups_ != nullptr && connection.KillIfTicketFailed(&groups_->waits())) return false;
  if (!std::exchange(connection.held, true)) {
    held_.push_back(&connection);
    log_->AwaitRelease();
  }
  return true;
}

void HeldReplies::ReleaseHeld() {
  std::vector<Connection*> held;
  held.swap(held_);
  for (Connection* connection : held) {
    connection->held = false;
    if (groups_ != nullptr) connection->KillIfTicketFailed(&groups_->waits());
    owner_->Ready(connection);
  }
}

void HeldReplies::DropHeld() {
  for (Connection* connection : held_) connection->Kill();
  ReleaseHeld();
}

}  // namespace torc
