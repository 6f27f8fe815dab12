#include "loop/client_table.h"

#include <utility>

#include "base/log.h"
#include "command/acl/access.h"

namespace torc {
namespace {

// Changes one part of a sum that only this thread writes.
void Replace(std::atomic<size_t>* sum, size_t* part, size_t bytes) {
  if (bytes == *part) return;
  sum->store(sum->load(std::memory_order_relaxed) + bytes - std::exchange(*part, bytes),
             std::memory_order_relaxed);
}

size_t RequestBytesOf(const Connection& connection) {
  const InputBuffer& input = connection.input();
  return input.allocated_bytes() - input.put_off_bytes() + connection.aside_bytes();
}

// A huge request that stores nothing has no other account.
size_t UnreadBytesOf(Connection& connection) {
  constexpr size_t kHugeBytes = size_t{1} << 20;
  if (connection.killed() || !IsOrdinaryClient(connection.session())) return 0;
  const size_t bytes = connection.pending_output_bytes() + connection.input().put_off_bytes();
  if (connection.brings_data || connection.parser().idle()) return bytes;
  const size_t request_bytes = connection.input().bytes().size() + connection.aside_bytes();
  return request_bytes < kHugeBytes ? bytes : bytes + request_bytes;
}

}  // namespace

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
  Replace(&unread_bytes_, &connection->counted_unread_bytes, UnreadBytesOf(*connection));
  // Who was killed for its memory must not have others killed as well before it is gone.
  const size_t bytes = connection->killed() ? 0 : connection->allocated_bytes();
  if (bytes == connection->counted_bytes) return;
  Replace(&counted_bytes_, &connection->counted_bytes, bytes);
  connection->input_claim.Set(connection->brings_data ? RequestBytesOf(*connection) : 0);
}

void ClientTable::Uncount(Connection* connection) {
  Replace(&unread_bytes_, &connection->counted_unread_bytes, 0);
  Replace(&counted_bytes_, &connection->counted_bytes, 0);
}

void ClientTable::Evict(Connection* connection, size_t bytes) {
  if (connection->killed()) return;
  Log(LogLevel::kNotice, "Evicting client %s: its buffers take %zu bytes",
      connection->stream().PeerAddress().c_str(), bytes);
  ++figures_.evicted;
  Uncount(connection);
  Disconnect(connection->session().id, false);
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
