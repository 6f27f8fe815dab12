#include "loop/client_limits.h"

#include <algorithm>
#include <limits>

#include "base/log.h"
#include "command/replication.h"
#include "engine/shard.h"

namespace torc {
namespace {

// What a client may make the server keep, and how long it may take, before it is authenticated.
constexpr size_t kUnauthenticatedInputBytesMax = 16384 + 1024;
constexpr size_t kUnauthenticatedOutputBytesMax = 16384;
constexpr int64_t kUnauthenticatedMsMax = 60000;
// How long a TLS handshake may take.
constexpr int64_t kHandshakeMsMax = 10000;
// As in Redis, what fits into a client's fixed buffer does not count.
constexpr size_t kFixedBufferBytes = 16384;
// A smaller request finds room when it runs.
constexpr size_t kWorthMakingBytes = size_t{32} << 10;

}  // namespace

// --- One client

bool ClientLimits::IsOverInput(const Connection& connection) {
  const Session& session = connection.session();
  size_t input_bytes = connection.input().size() + connection.gateway_bytes();
  if (session.transaction != nullptr) input_bytes += session.transaction->allocated_bytes();
  const auto input_bytes_max = session.authenticated
                                   ? static_cast<size_t>(options_->query_buffer_bytes_max)
                                   : kUnauthenticatedInputBytesMax;
  if (input_bytes <= input_bytes_max) return false;
  ++clients_->figures().query_limit_disconnections;
  Log(LogLevel::kWarning, "Closing client %s that reached max query buffer length",
      connection.stream().PeerAddress().c_str());
  return true;
}

bool ClientLimits::IsOverOutput(Connection& connection) {
  size_t pending_bytes = connection.pending_output_bytes();
  if (pending_bytes == 0) return false;
  const Session& session = connection.session();
  // How far it is behind in the stream, ReplicaService looks at.
  if (IsReplica(session)) pending_bytes -= std::min(pending_bytes, kReplicaFedBytesMax);
  const OutputLimit& limit = options_->output_limits.Of(connection.client_class());
  bool over = limit.hard_bytes > 0 && pending_bytes > limit.hard_bytes;
  over |= !session.authenticated && pending_bytes > kUnauthenticatedOutputBytesMax;
  if (limit.soft_bytes > 0 && pending_bytes > limit.soft_bytes) {
    const int64_t now_ms = shard_->now().value();
    if (connection.soft_limit_since_ms == 0) connection.soft_limit_since_ms = now_ms;
    over |= now_ms - connection.soft_limit_since_ms > limit.soft_seconds * 1000;
  } else {
    connection.soft_limit_since_ms = 0;
  }
  // Told once, though it may have to wait for other shards.
  if (over && !connection.killed()) NoteOverOutput(connection);
  return over;
}

void ClientLimits::NoteOverOutput(const Connection& connection) {
  ++clients_->figures().output_limit_disconnections;
  Log(LogLevel::kWarning,
      "Client %s scheduled to be closed ASAP for overcoming of output buffer limits.",
      connection.stream().PeerAddress().c_str());
}

bool ClientLimits::IsFarOverOutput(Connection& connection) {
  const uint64_t hard_bytes = options_->output_limits.Of(connection.client_class()).hard_bytes;
  ReplyLimit& limit = connection.session().reply_limit;
  if (limit.is_exceeded && limit.closes) [[unlikely]] {
    limit.is_exceeded = false;
    if (connection.killed()) return true;
    const bool is_hard = hard_bytes > 0 && hard_bytes < limit.bytes_max;
    is_hard ? NoteOverOutput(connection) : clients_->Evict(&connection, limit.bytes_max);
    return true;
  }
  return hard_bytes > 0 && connection.pending_output_bytes() > hard_bytes + kFixedBufferBytes &&
         IsOverOutput(connection);
}

// Another node's link carries the commands of many clients. It is never evicted, but they would be.
void ClientLimits::LimitReplies(Connection& connection, size_t read_bytes_max) const {
  constexpr uint64_t kUnlimitedBytes = uint64_t{1} << 60;
  Session& session = connection.session();
  const bool is_link = session.forward_round != 0;
  uint64_t bytes = options_->output_limits.Of(connection.client_class()).hard_bytes;
  const size_t all_bytes = session.no_evict && !is_link ? 0 : LimitBytes();
  if (all_bytes != 0 && (bytes == 0 || all_bytes < bytes)) bytes = all_bytes;
  const bool is_limited = bytes != 0 && bytes < kUnlimitedBytes && !IsReplica(session);
  ReplyLimit& limit = session.reply_limit;
  limit.bytes_max = is_limited ? bytes + kFixedBufferBytes : read_bytes_max;
  limit.closes = is_limited && !is_link;
  limit.spares_writes = !is_limited;
  limit.is_exceeded &= limit.closes;
}

bool ClientLimits::IsOverTime(const Connection& connection, bool waits) const {
  const Session& session = connection.session();
  const int64_t now_ms = shard_->now().value();
  // The time for which its TLS hello has waited here is not the client's.
  const int64_t began_ms = session.created_unix_ms + connection.stream().HelloWaitedMs();
  const int64_t age_ms = now_ms - began_ms;
  if (!session.authenticated && age_ms > kUnauthenticatedMsMax) return true;
  if (connection.stream().handshaking() && age_ms > kHandshakeMsMax) return true;
  waits |= session.blocked != nullptr || IsCoordinated(session) || GetsMessages(session) ||
           IsReplica(session) || session.replies.awaited() > 0 || session.forward_round != 0;
  if (options_->timeout_s == 0 || waits) return false;
  const int64_t active_ms =
      std::max({began_ms, session.last_used_unix_ms, connection.traffic.moved_at_ms()});
  if (now_ms - active_ms <= options_->timeout_s * 1000) return false;
  Log(LogLevel::kVerbose, "Closing idle client");
  return true;
}

void ClientLimits::Forget(const Connection* connection) {
  std::erase_if(roomless_, [=](const Roomless& other) { return other.connection == connection; });
}

// --- maxmemory-clients

size_t ClientLimits::LimitBytes() const {
  const int64_t limit = options_->clients_memory_max;
  if (limit >= 0) return static_cast<size_t>(limit);
  return shard_->eviction().budget().limit_bytes() / 100 * static_cast<size_t>(-limit);
}

// What this shard's clients may take beside the others'. Of several shards the one whose clients
// take most disconnects some, so there only is a bound below what they take.
size_t ClientLimits::OwnLimitBytes() const {
  const size_t limit_bytes = LimitBytes();
  if (limit_bytes == 0) return std::numeric_limits<size_t>::max();
  size_t others_bytes = 0;
  for (const ClientTable* table : tables_) {
    if (table == clients_) continue;
    const size_t bytes = table->counted_bytes();
    if (bytes > clients_->counted_bytes()) return std::numeric_limits<size_t>::max();
    others_bytes += bytes;
  }
  return limit_bytes - std::min(limit_bytes, others_bytes);
}

void ClientLimits::LimitLarge(std::span<const CommandBatch::Work> works) {
  constexpr size_t kLargeBytes = size_t{64} << 10;
  if (options_->clients_memory_max == 0) return;
  bool any_large = false;
  for (const CommandBatch::Work& work : works) {
    const Connection& connection = *work.connection;
    if (connection.input().size() < kLargeBytes && !connection.has_put_aside()) continue;
    clients_->Count(work.connection);
    any_large = true;
  }
  if (any_large) LimitAll();
}

void ClientLimits::LimitAll() {
  const size_t limit_bytes = OwnLimitBytes();
  if (clients_->counted_bytes() <= limit_bytes) return;
  std::vector<Connection*> largest_first;
  clients_->VisitSome(clients_->size(), [&](Connection& connection) {
    if (!connection.session().no_evict && !connection.ended()) largest_first.push_back(&connection);
  });
  std::sort(
      largest_first.begin(), largest_first.end(),
      [](const Connection* a, const Connection* b) { return a->counted_bytes > b->counted_bytes; });
  for (Connection* connection : largest_first) {
    if (clients_->counted_bytes() <= limit_bytes) break;
    clients_->Evict(connection, connection->counted_bytes);
  }
}

// --- Room for large values

size_t ClientLimits::EvictFor(size_t wanted_bytes) {
  Eviction& eviction = shard_->eviction();
  const int64_t before_bytes = eviction.budget().own_bytes();
  if (eviction.MakeRoom(wanted_bytes) != Eviction::Outcome::kBehind) return 0;
  const int64_t freed_bytes = before_bytes - eviction.budget().own_bytes();
  // Without any gain it is another shard that makes room.
  if (freed_bytes <= 0) return 0;
  return wanted_bytes - std::min(wanted_bytes, static_cast<size_t>(freed_bytes));
}

// Another node's write may have a stamp before its name.
void ClientLimits::JudgeRequest(Connection& connection) const {
  if (connection.parser().args_left() <= 0 || connection.parser().discarding() ||
      connection.unfinished_bytes() < kWorthMakingBytes)
    return;
  const Session& session = connection.session();
  const Command* const command =
      FindCalled(shard_->services(), session, connection.unfinished_name());
  connection.brings_data = command == nullptr ? session.forward_round != 0
                                              : session.authenticated && (command->Has(kDenyOom) ||
                                                                          RunsScript(*command));
}

void ClientLimits::MakeRoomFor(Connection& connection) {
  const size_t wanted_bytes = connection.wanted_bytes();
  if (wanted_bytes < kWorthMakingBytes || !connection.brings_data || !shard_->eviction().limited())
    return;
  if (!connection.stream().reading()) return;
  const size_t missing_bytes = EvictFor(wanted_bytes);
  if (missing_bytes == 0) return;
  connection.stream().PauseReading();
  roomless_.push_back({&connection, missing_bytes});
}

// What others write meanwhile is their own to make room for: who has waited until as much was freed
// as it brings goes on, though there may be no room again.
void ClientLimits::ContinueMakingRoom() {
  Roomless& first = roomless_.front();
  first.missing_bytes = EvictFor(first.missing_bytes);
  if (first.missing_bytes > 0) return;
  if (!first.connection->ended()) first.connection->stream().StartReading();
  roomless_.pop_front();
}

}  // namespace torc
