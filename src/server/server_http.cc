// The server's side of the HTTP port: who may connect, and clients of the shards for those who did.

#include <algorithm>
#include <utility>

#include "base/log.h"
#include "command/session/monitoring_client.h"
#include "resp/errors.h"
#include "server/server.h"

namespace torc {

void Server::AcceptHttp(Stream stream) {
  if (IsProtectedFrom(stream)) {
    const HttpReply refusal = HttpReply::Text(403, errors::kProtectedMode);
    if (!tls_.for_http()) {
      stream.TryWrite(HttpReplyBytes(refusal, HttpBody::kSent, HttpEnd::kClose, clock_.WallMs()));
    }
    return;
  }
  if (http_ == nullptr) {
    const auto connect = [this](int descriptor, ShardClient::Kind kind) {
      loop_->Post([this, descriptor, kind] { AcceptFromHttp(descriptor, kind); });
    };
    auto port = HttpPort::Start(
        {.connect = connect,
         .has_standalone_port = cluster_options_.has_standalone_port(),
         .clock = &clock_,
         .serving = &serving_,
         .has_all_keys = &has_all_keys_,
         .cluster_health =
             [this] {
               return cluster_ == nullptr ? nullptr : cluster_->shared_state().health.Get();
             }},
        options_.io_uring ? HttpPort::Sending::kByRing : HttpPort::Sending::kByWrite);
    if (!port.ok()) {
      return Log(LogLevel::kWarning, "http-port: %s", port.status().message().c_str());
    }
    http_ = std::move(port).value();
  }
  const auto& users = engine_options_.access.users.all();
  const bool some_open = std::any_of(users.begin(), users.end(), [](const auto& user) {
    return user.second->enabled() && user.second->nopass();
  });
  http_->Serve(std::move(stream), tls_.for_http() ? tls_.context() : nullptr,
               some_open ? HttpOpenness::kSomeUserIsOpen : HttpOpenness::kAllHavePasswords);
}

void Server::NoteReadiness() {
  has_all_keys_ = !shard_->gate().loading;
}

void Server::AcceptFromHttp(int descriptor, ShardClient::Kind kind) {
  Stream stream = Stream::Adopt(loop_.get(), descriptor);
  if (!stream.open() || loop_->stop_requested()) return;
  NoteReadiness();
  // During an upgrade the node serves its own keys, as it did before.
  const bool is_standalone = kind.sees == ShardClient::Sees::kCluster && cluster_ != nullptr &&
                             cluster_options_.has_standalone_port();
  Accept(std::move(stream), is_standalone ? Listeners::Kind::kStandalone : Listeners::Kind::kPlain,
         kind.purpose == ShardClient::Purpose::kMonitoring ? kMonitoringClientBit : 0);
}

}  // namespace torc
