// Server: which connections it takes, and which shard gets each.

#include <string>
#include <utility>

#include "resp/errors.h"
#include "resp/resp_text.h"
#include "server/server.h"

namespace torc {

bool Server::IsProtectedFrom(const Stream& stream) const {
  return options_.protected_mode && engine_options_.access.users.default_user().nopass() &&
         !stream.peer_is_local();
}

void Server::AcceptOrAwaitProxy(Stream stream, Listeners::Kind kind) {
  // The other ports of a cluster are reached directly, also by nodes on a balancer's machine.
  const bool may_be_balanced = cluster_options_.enabled ? kind >= Listeners::Kind::kStandalone
                                                        : kind != Listeners::Kind::kHttp;
  if (!may_be_balanced) return Accept(std::move(stream), kind);
  proxy_gate_->Take(std::move(stream), [this, kind](Stream admitted) {
    // CONFIG SET may have switched TLS off meanwhile.
    if (!Listeners::IsEncrypted(kind) || tls_.context() != nullptr)
      Accept(std::move(admitted), kind);
  });
}

void Server::Accept(Stream stream, Listeners::Kind kind) {
  if (kind == Listeners::Kind::kHttp) return AcceptHttp(std::move(stream));
  const bool encrypted = Listeners::IsEncrypted(kind);
  const bool is_memcached = kind >= Listeners::Kind::kMemcached;
  ClientTable& clients = shard_loop_->clients();
  size_t client_count = 0;
  for (ShardLoop* loop : shard_loops_) client_count += loop->clients().count();
  if (static_cast<int64_t>(client_count) >= options_.clients_max) {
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
  const ClientId id = is_standalone ? cluster_->NextStandaloneClient() : ClientId(++last_client_);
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
