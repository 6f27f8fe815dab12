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

#include <array>
#include <memory>
#include <string_view>

#include "cluster/wire/wire_frame.h"

struct evp_cipher_ctx_st;

namespace torc::cluster {

// For one thread at a time.
class SecretAuthenticator final : public FrameAuthenticator {
 public:
  // Takes some 25 ms on purpose: so does each guess at the secret of who has recorded a frame.
  SecretAuthenticator(std::string_view secret, std::string_view cluster_name);
  // For another thread, at once.
  SecretAuthenticator(const SecretAuthenticator& other) : SecretAuthenticator(other.key_) {}
  SecretAuthenticator& operator=(const SecretAuthenticator&) = delete;

  size_t tag_bytes() const override { return kBlockBytes; }
  void Sign(std::string_view bytes, std::span<char> tag) const override;

 private:
  static constexpr size_t kBlockBytes = 16;
  using Key = std::array<unsigned char, 32>;
  explicit SecretAuthenticator(const Key& key);
  struct Free {
    void operator()(evp_cipher_ctx_st* context) const;
  };
  using Cipher = std::unique_ptr<evp_cipher_ctx_st, Free>;

  const Key key_;   // made of the secret; the ciphers' are made of it
  Cipher hash_;     // AES-256-GCM that encrypts nothing and authenticates
  Cipher encrypt_;  // AES-256, one block
};

}  // namespace torc::cluster
