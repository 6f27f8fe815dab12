#pragma once

// LinkProof: how one node believes that a connection to its port for clients is another node's: it
// asks something that only who knows the cluster's secret can answer. Each connection is asked
// something else, so an answer that somebody has recorded is worth nothing. Challenge and answer
// end in "@" and the cluster id of their authors, which must be the same. A release without cluster
// ids leaves that out, and is let in while the cluster has a node of it.

#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>

#include "base/ids.h"
#include "bus/secret_authenticator.h"
#include "torc/env.h"

namespace torc::cluster {

// For all threads.
class LinkProof {
 public:
  // Takes as long as the first SecretAuthenticator, unless the secret is empty.
  LinkProof(std::string_view secret, std::string_view cluster_name, Entropy* entropy);

  // For the bus; null without a secret.
  std::unique_ptr<SecretAuthenticator> NewAuthenticator() const;
  // `all_tell_id`: no node of the cluster has a release without cluster ids.
  void SetCluster(uint64_t cluster_id, bool all_tell_id);
  std::string Challenge(ClientId connection) const;
  // The same for all nodes of this cluster; may be empty without a secret.
  std::string Answer(std::string_view challenge) const;
  // Whether that is what somebody with the secret says. Without one `is_local` decides: then
  // nodes speak to none but this machine's processes on the bus as well.
  bool Admits(ClientId connection, std::string_view answer, bool is_local) const;

 private:
  std::string Tag(std::string_view challenge) const;
  std::string IdSuffix() const;

  std::atomic<uint64_t> cluster_id_ = 0;
  std::atomic<bool> all_tell_id_ = false;
  const std::string drawn_;  // by this process
  mutable std::mutex mutex_;
  std::unique_ptr<SecretAuthenticator> authenticator_;  // guarded by it; null: there is no secret
};

}  // namespace torc::cluster
