// The server's side of memcached-port.

#include <utility>

#include "server/server.h"

namespace torc {

void Server::StartDelayedFlush() {
  if (!options_.has_memcached_port()) return;
  const auto connect = [this](int descriptor, ShardClient::Kind /*kind*/) {
    Stream stream = Stream::Adopt(loop_.get(), descriptor);
    if (!stream.open()) return;
    const ClientId id =
        cluster_options_.enabled ? cluster_->NextStandaloneClient() : ClientId(++last_client_);
    shard_loop_->Serve(std::move(stream), id);
    Session& session = shard_loop_->clients().Find(id)->session();
    session.user = nullptr;
    session.authenticated = true;
  };
  delayed_flush_ = std::make_unique<DelayedFlush>(loop_.get(), connect);
  for (ShardLoop* loop : shard_loops_)
    loop->on_tick = [this, loop] { delayed_flush_->Look(loop->shard()); };
}

}  // namespace torc
