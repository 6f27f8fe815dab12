#pragma once
// UserQuotas: holds this shard's clients to the limits of their ACL users (command/users/user_limits.h).
//
// Requests count where their client is connected. A connection whose user is above a rate is not served,
// and those of one user take turns in the order in which they began to wait.

#include <absl/container/flat_hash_map.h>
#include <absl/functional/function_ref.h>

#include <cstddef>
#include <cstdint>
#include <deque>
#include <span>

#include "command/users/acl_user.h"
#include "loop/command_batch.h"
#include "loop/connection.h"
#include "loop/deadline_timer.h"

namespace torc {

class UserQuotas {
 public:
  // All must outlive it.
  UserQuotas(EventLoop* loop, Clock* clock, ConnectionOwner* owner)
      : clock_(clock), owner_(owner), timer_(loop, clock) {}

  // The functions that take a connection are for those of which this holds.
  static bool Concerns(const Connection& connection) {
    const AclUser* const user = connection.session().user;
    return connection.seat.meter != nullptr || (user != nullptr && user->meter() != nullptr);
  }

  // Counts the connection for its present user. Returns that user's limits, or null if it has none.
  static const UserLimits* Seat(Connection& connection);
  // Calls `run` for as much of the batch's current work as may run, or be refused, now; returns what that does.
  size_t Run(CommandBatch* batch, absl::FunctionRef<size_t(const CommandBatch::Work&)> run);
  // Its replies have been sent, as far as they can be.
  void NoteSent(Connection& connection);
  void Forget(Connection& connection);

  // Once a turn: makes ready those whose turn has come.
  void Look() {
    if (!queues_.empty()) [[unlikely]]
      WakeDue();
  }

 private:
  // How many of its commands are to be executed now; the session says whether they are refused.
  // If none, it waits or is closed.
  size_t Admit(Connection& connection, std::span<const PreparedCommand> commands);
  // So many have been executed, which took so many bytes of its input and of its replies.
  void NoteRun(Connection& connection, size_t count, size_t request_bytes, size_t reply_bytes);
  void WakeDue();

  Clock* clock_;
  ConnectionOwner* owner_;
  DeadlineTimer timer_;
  absl::flat_hash_map<const UserMeter*, std::deque<Connection*>> queues_;
  int64_t due_ns_ = 0;
};

}  // namespace torc
