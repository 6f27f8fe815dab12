#include "loop/client_table.h"

#include <utility>

#include "command/acl/access.h"

namespace torc {

Connection* ClientTable::Add(Stream stream, ConnectionOwner* owner, ClientId id) {
  owner_ = owner;
  auto connection = std::make_unique<Connection>(std::move(stream), owner);
  Connection* raw = connection.get();
  raw->session().id = id;
  raw->CountKillsIn(&killed_count_);
  connections_.emplace(id.value(), std::move(connection));
  count_.store(connections_.size(), std::memory_order_relaxed);
  ++figures_.connections_received;
  return raw;
}

void ClientTable::Count(Connection* connection) {
  // Who was killed for its memory must not have others killed as well before it is gone.
  const size_t bytes = connection->killed() ? 0 : connection->allocated_bytes();
  if (bytes == connection->counted_bytes) return;
  counted_bytes_.store(counted_bytes() + bytes - connection->counted_bytes,
                       std::memory_order_relaxed);
  connection->counted_bytes = bytes;
}

void ClientTable::Uncount(Connection* connection) {
  counted_bytes_.store(counted_bytes() - connection->counted_bytes, std::memory_order_relaxed);
  connection->counted_bytes = 0;
}

void ClientTable::Remove(Connection* connection) {
  Uncount(connection);
  if (connection->killed()) {
    --killed_count_;
  } else {
    SettleTraffic(connection->session());
  }
  connections_.erase(connection->session().id.value());
  count_.store(connections_.size(), std::memory_order_relaxed);
}

void ClientTable::VisitSome(size_t count, const std::function<void(Connection&)>& visit) {
  for (size_t i = 0; i < count && i < connections_.size(); ++i) {
    auto it = connections_.lower_bound(visit_next_);
    if (it == connections_.end()) {
      it = connections_.begin();
      last_peaks_ = std::exchange(peaks_, {});
    }
    visit_next_ = it->first + 1;
    peaks_.Include({it->second->input().size(), it->second->pending_output_bytes()});
    visit(*it->second);
  }
}

void ClientTable::ForEach(const std::function<void(Session&, const ClientSocket&)>& visit) {
  for (auto& [id, connection] : connections_) {
    if (connection->killed()) continue;  // gone, but for the turn's end
    visit(connection->session(), *connection);
  }
}

void ClientTable::Disconnect(ClientId id, bool after_reply) {
  const auto it = connections_.find(id.value());
  if (it == connections_.end()) return;
  Connection& connection = *it->second;
  if (after_reply) {
    connection.session().close_after_reply = true;
  } else {
    connection.Kill();
    connection.session().close_after_reply = true;
  }
  owner_->Ready(&connection);
}

Transport ClientTable::TransportOf(const Session& session) {
  const auto it = connections_.find(session.id.value());
  return it == connections_.end() ? Transport{} : it->second->DescribeTransport();
}

}  // namespace torc
