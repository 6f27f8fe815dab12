#pragma once

// ParkedClients: the connections of one shard whose next command has not begun and cannot yet, in a
// queue for each cause (command/session/wait_cause.h).

#include <array>
#include <cstddef>
#include <utility>
#include <vector>

#include "base/check.h"
#include "command/session/wait_cause.h"
#include "loop/connection.h"

namespace torc {

class ParkedClients {
 public:
  void Park(Connection* connection, WaitCause cause) {
    TORC_CHECK(cause != WaitCause::kNone, "whoever defers a command says why");
    connection->parked_for = cause;
    QueueOf(cause).push_back(connection);
  }
  // Before a connection is closed.
  void Forget(Connection* connection) {
    if (connection->is_parked()) std::erase(QueueOf(connection->parked_for), connection);
  }
  // Empties those queues, and calls `wake` for each connection in its queue's order.
  template <typename Visit>
  void Wake(WaitCauses causes, const Visit& wake) {
    for (size_t i = 0; i < queues_.size(); ++i) {
      if (queues_[i].empty() || !causes.Has(static_cast<WaitCause>(i))) continue;
      for (Connection* connection : std::exchange(queues_[i], {})) {
        connection->parked_for = WaitCause::kNone;
        wake(connection);
      }
    }
  }

  size_t CountOf(WaitCause cause) const { return queues_[static_cast<size_t>(cause)].size(); }
  size_t size() const {
    size_t count = 0;
    for (const auto& queue : queues_) count += queue.size();
    return count;
  }

 private:
  std::vector<Connection*>& QueueOf(WaitCause cause) { return queues_[static_cast<size_t>(cause)]; }

  std::array<std::vector<Connection*>, static_cast<size_t>(kLastParkingCause) + 1> queues_;
};

}  // namespace torc
