#pragma once

// LinkProof: authenticates a connection to the client port as another node's, by challenge and
// response over the cluster secret. Each connection gets a different challenge, so a recorded
// response cannot be replayed. Challenge and response end in "@" and the sender's cluster id, and
// the two ids must match. Without a secret the response is made with NodePasses.

#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>

#include "base/ids.h"
#include "bus/secret_authenticator.h"
#include "node/node_passes.h"
#include "torc/env.h"

namespace torc::cluster {

// Thread-safe.
class LinkProof {
 public:
  // Slow unless the secret is empty: it constructs a SecretAuthenticator.
  LinkProof(std::string_view secret, std::string_view cluster_name, Entropy* entropy);

  // Returns an authenticator for the bus; null without a secret.
  std::unique_ptr<SecretAuthenticator> NewAuthenticator() const;
  // As SecretAuthenticator::SetSecrets, for links and the bus; from one thread at a time.
  Status SetSecrets(const ClusterSecrets& secrets);
  NodePasses& passes() { return passes_; }
  // `all_have_passes`: no node runs a release without them.
  void SetCluster(uint64_t cluster_id, bool all_have_passes);
  std::string Challenge(ClientId connection) const;
  // Returns the response, which is the same on all nodes of this cluster. May be empty without a
  // secret.
  std::string Answer(std::string_view challenge) const;
  // Whether `answer` is the correct response for this connection. Without a secret it has to
  // be `is_local` too, just as the bus then talks only to processes on this machine.
  bool Admits(ClientId connection, std::string_view answer, bool is_local) const;

 private:
  std::string Tag(std::string_view challenge) const;
  std::string IdSuffix() const;

  std::atomic<uint64_t> cluster_id_ = 0;
  std::atomic<bool> all_have_passes_ = true;
  NodePasses passes_;
  const std::string drawn_;  // random; chosen by this process
  mutable std::mutex mutex_;
  std::unique_ptr<SecretAuthenticator> authenticator_;  // guarded by mutex_; null: no secret
};

}  // namespace torc::cluster
