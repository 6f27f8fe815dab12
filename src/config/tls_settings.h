#pragma once

// The tls-… settings, under redis.conf's names, and the context that is made of them. A change
// makes a new context, which new connections use; those that are open go on with theirs.

#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "base/config.h"
#include "net/tls_context.h"
#include "torc/status.h"

namespace torc {

class TlsSettings {
 public:
  // Declares them. `listen_again` runs when tls-port changes. The registry must outlive this.
  TlsSettings(ConfigRegistry& config, ConfigApply listen_again);
  TlsSettings(const TlsSettings&) = delete;
  TlsSettings& operator=(const TlsSettings&) = delete;

  int64_t port() const { return port_; }
  // tls-http: the HTTP port speaks TLS.
  bool for_http() const { return for_http_; }
  // Makes the context if there is a port to use it at; to be called before the first connection.
  Status Start();
  // tls-auto-reload-interval: looks whether the files have changed, and makes a new context of them.
  // If that fails the old one stays in use, until they change again. To be called every second.
  void EverySecond();
  // tls-cluster: the context for connections between a cluster's nodes, which show one another their
  // certificates whatever clients do; null if it is not set. To be called once, by a node. `changed`
  // hears of each later one.
  StatusOr<const TlsContext*> StartBus(std::function<void(const TlsContext*)> changed);
  // The same for connections to other servers of any kind. All who ask share one context.
  StatusOr<const TlsContext*> StartPeers(std::function<void(const TlsContext*)> changed);
  // Null where neither a port nor tls-http asks for it. It stays for a while after it was replaced: a connection may be on its way
  // to another thread with it.
  const TlsContext* context() const { return context_.get(); }
  // Of the certificates in use, for clients or for peers. Thread-safe.
  TlsExpiry expiry() const;

 private:
  static constexpr size_t kReplacedMax = 8;
  Status StartPeersAgain();

  Status Apply();
  void NoteExpiry();
  void Use(std::unique_ptr<TlsContext> context);
  void Keep(std::unique_ptr<TlsContext> replaced);

  int64_t port_ = 0;
  bool for_http_ = false;
  bool for_bus_ = false;
  int64_t reload_interval_s_ = 0;  // 0: never
  int64_t seconds_since_look_ = 0;
  std::string files_state_;  // when they were read last
  std::vector<std::function<void(const TlsContext*)>> peers_changed_;
  std::unique_ptr<TlsContext> peer_context_;
  TlsOptions options_;
  std::unique_ptr<TlsContext> context_;
  std::deque<std::unique_ptr<TlsContext>> replaced_;  // the last few
  mutable std::mutex expiry_mutex_;
  TlsExpiry expiry_;  // guarded by it
};

}  // namespace torc
