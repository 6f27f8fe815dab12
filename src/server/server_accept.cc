// Server: which connections it takes, and which shard gets each.

#include <string>
#include <utility>
#include <vector>

#include "http/http_connection.h"
#include "resp/errors.h"
#include "resp/resp_text.h"
#include "server/server.h"

namespace torc {
namespace {

// What counts against maxclients. `gate`: null once the server ends.
int64_t CountClients(const std::vector<ShardLoop*>& loops, const ProxyGate* gate) {
  size_t count = gate == nullptr ? 0 : gate->place_count();
  for (ShardLoop* loop : loops) count += loop->clients().count();
  return static_cast<int64_t>(count);
}

}  // namespace

bool Server::IsProtectedFrom(const Stream& stream) const {
  return options_.protected_mode && engine_options_.access.users.default_user().nopass() &&
         !stream.peer_is_local();
}

void Server::AcceptOrAwaitProxy(Stream stream, Listeners::Kind kind) {
  if (!proxy_gate_->IsListed(stream)) return Accept(std::move(stream), kind);
  const bool is_http = kind == Listeners::Kind::kHttp;
  // Nodes, probes and Prometheus come directly, also from a balancer's machine or subnet.
  const bool is_also_direct =
      is_http || (cluster_options_.enabled && kind < Listeners::Kind::kStandalone);
  const ProxyGate::Terms terms = {
      .header = is_also_direct ? ProxyGate::Header::kOptional : ProxyGate::Header::kRequired,
      .silence_ms_max = is_http ? HttpConnection::kIdleMsMax : options_.timeout_s * 1000,
      .has_place = CountClients(shard_loops_, proxy_gate_.get()) < options_.clients_max};
  proxy_gate_->Take(std::move(stream), terms, [this, kind](Stream admitted) {
    // CONFIG SET may have switched TLS off meanwhile.
    if (!Listeners::IsEncrypted(kind) || tls_.context() != nullptr)
      Accept(std::move(admitted), kind);
  });
}

void Server::Accept(Stream stream, Listeners::Kind kind, uint64_t id_bits) {
  if (kind == Listeners::Kind::kHttp) return AcceptHttp(std::move(stream));
  const bool encrypted = Listeners::IsEncrypted(kind);
  const bool is_memcached = kind >= Listeners::Kind::kMemcached;
  ClientTable& clients = shard_loop_->clients();
  if (CountClients(shard_loops_, proxy_gate_.get()) >= options_.clients_max) {
    ++clients.figures().connections_rejected;
    if (encrypted) return;
    stream.TryWrite(is_memcached ? "ERROR Too many open connections\r\n"
                                 : "-ERR max number of clients reached\r\n");
    return;
  }
  if (IsProtectedFrom(stream)) {
    ++clients.figures().connections_rejected;
    if (encrypted) return;
    stream.TryWrite(is_memcached ? "SERVER_ERROR " + std::string(errors::kProtectedMode) + "\r\n"
                                 : EncodedError(errors::kProtectedMode));
    return;
  }
  // In a cluster a memcached client sees one server too.
  const bool is_standalone = kind >= Listeners::Kind::kStandalone && cluster_options_.enabled;
  const ClientId id(id_bits |
                    (is_standalone ? cluster_->NextStandaloneClient().value() : ++last_client_));
  const ClientProtocol protocol = Listeners::ProtocolOf(kind);
  // One listener deals them out: libuv 1.44 has no flag for a socket that several threads accept from.
  const size_t shard = next_shard_++ % shard_loops_.size();
  if (shard > 0) {
    return other_shards_->Hand(shard, std::move(stream), id, encrypted ? tls_.context() : nullptr,
                               protocol);
  }
  if (encrypted) stream.StartTls(*tls_.context());
  shard_loop_->Serve(std::move(stream), id, protocol);
}

}  // namespace torc
