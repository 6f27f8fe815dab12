#pragma once

// Tags frames with a key made of the cluster's secret: cluster/FORMAT.md has the bytes.
//
// Hash, then encrypt (Wegman and Carter 1981, in the form that needs no nonce): GHASH, a polynomial
// over all blocks with a secret key, is the fastest keyed hash that OpenSSL offers, but whoever saw
// its results could solve for the key. So they are encrypted with AES under another key, and two
// frames have the same tag only if their hashes collide, which for 256 KB has a probability of
// 2^-114. GMAC alone is as fast, but a repeated nonce would give its key away, and no memory of
// nonces survives a restored virtual machine.
//
// Measured with OpenSSL 3.0.19 on one core (Xeon with AVX-512), in µs for 150 bytes and 256 KB:
// this 0.20 and 32, HMAC-SHA256 0.29 and 157, BLAKE2b 0.41 and 221.

#include <cstdint>
#include <memory>
#include <string_view>

#include "cluster/wire/wire_frame.h"
#include "torc/status.h"

namespace torc::cluster {

struct ClusterSecrets {
  std::string_view signing;     // cluster-secret
  std::string_view accepted{};  // cluster-secret-accepted: its tags are valid too; empty: none
};

// For one thread at a time.
class SecretAuthenticator final : public FrameAuthenticator {
 public:
  // Takes some 25 ms on purpose: so does each guess at the secret of who has recorded a frame.
  SecretAuthenticator(std::string_view secret, std::string_view cluster_name);
  // Makes one for another thread, quickly. The two share their secrets from then on.
  SecretAuthenticator(const SecretAuthenticator& other);
  SecretAuthenticator& operator=(const SecretAuthenticator&) = delete;

  // Takes effect in all copies, and takes those 25 ms for a secret that is new. The signing secret
  // can only trade places with the accepted one: any other change would cut the node off. Other
  // threads may use this object meanwhile, but not call this.
  Status SetSecrets(const ClusterSecrets& secrets);

  size_t tag_bytes() const override;
  void Sign(std::string_view bytes, std::span<char> tag) const override;
  bool Accepts(std::string_view bytes, std::string_view tag) const override;

 private:
  struct Shared;
  void FollowSecrets() const;

  std::shared_ptr<Shared> shared_;
  mutable uint64_t version_ = 0;  // of the secrets that the next two are made of
  mutable std::unique_ptr<FrameAuthenticator> signing_;
  mutable std::unique_ptr<FrameAuthenticator> accepted_;  // may be null
};

}  // namespace torc::cluster
