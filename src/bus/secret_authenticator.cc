#include "bus/secret_authenticator.h"

#include <openssl/evp.h>
#include <openssl/hmac.h>

#include <array>
#include <atomic>
#include <mutex>
#include <string>
#include <utility>

#include "base/check.h"

namespace torc::cluster {
namespace {

constexpr int kRounds = 100'000;
using CipherKey = std::array<unsigned char, 32>;

const unsigned char* BytesOf(std::string_view text) {
  return reinterpret_cast<const unsigned char*>(text.data());
}

CipherKey StretchSecret(std::string_view secret, std::string_view cluster_name) {
  const std::string salt = "torc bus 1:" + std::string(cluster_name);
  CipherKey key;
  const int result = PKCS5_PBKDF2_HMAC(secret.data(), static_cast<int>(secret.size()),
                                       BytesOf(salt), static_cast<int>(salt.size()), kRounds,
                                       EVP_sha256(), static_cast<int>(key.size()), key.data());
  TORC_CHECK(result == 1, "OpenSSL derives a key from a secret");
  return key;
}

CipherKey KeyFor(const CipherKey& master, std::string_view use) {
  CipherKey key;
  const auto* const done = HMAC(EVP_sha256(), master.data(), static_cast<int>(master.size()),
                                BytesOf(use), use.size(), key.data(), nullptr);
  TORC_CHECK(done != nullptr, "OpenSSL derives a key from a key");
  return key;
}

// The MAC under one key.
class KeyedMac final : public FrameAuthenticator {
 public:
  static constexpr size_t kBlockBytes = 16;

  explicit KeyedMac(const CipherKey& key);
  size_t tag_bytes() const override { return kBlockBytes; }
  void Sign(std::string_view bytes, std::span<char> tag) const override;

 private:
  struct Free {
    void operator()(EVP_CIPHER_CTX* context) const { EVP_CIPHER_CTX_free(context); }
  };
  using Cipher = std::unique_ptr<EVP_CIPHER_CTX, Free>;

  Cipher hash_;     // AES-256-GCM that encrypts nothing and authenticates
  Cipher encrypt_;  // AES-256, one block
};

KeyedMac::KeyedMac(const CipherKey& key)
    : hash_(EVP_CIPHER_CTX_new()), encrypt_(EVP_CIPHER_CTX_new()) {
  const CipherKey hash_key = KeyFor(key, "hash");
  const CipherKey encrypt_key = KeyFor(key, "encrypt");
  const bool ready =
      EVP_EncryptInit_ex(hash_.get(), EVP_aes_256_gcm(), nullptr, hash_key.data(), nullptr) == 1 &&
      EVP_EncryptInit_ex(encrypt_.get(), EVP_aes_256_ecb(), nullptr, encrypt_key.data(), nullptr) ==
          1;
  TORC_CHECK(ready, "OpenSSL has AES");
  EVP_CIPHER_CTX_set_padding(encrypt_.get(), 0);
}

void KeyedMac::Sign(std::string_view bytes, std::span<char> tag) const {
  // With a constant nonce the result is the hash plus a constant.
  constexpr std::array<unsigned char, 12> kNonce{};
  std::array<unsigned char, kBlockBytes> hash;
  int count = 0;
  const bool done =
      EVP_EncryptInit_ex(hash_.get(), nullptr, nullptr, nullptr, kNonce.data()) == 1 &&
      EVP_EncryptUpdate(hash_.get(), nullptr, &count, BytesOf(bytes),
                        static_cast<int>(bytes.size())) == 1 &&
      EVP_EncryptFinal_ex(hash_.get(), hash.data(), &count) == 1 &&
      EVP_CIPHER_CTX_ctrl(hash_.get(), EVP_CTRL_GCM_GET_TAG, kBlockBytes, hash.data()) == 1 &&
      EVP_EncryptUpdate(encrypt_.get(), reinterpret_cast<unsigned char*>(tag.data()), &count,
                        hash.data(), kBlockBytes) == 1;
  TORC_CHECK(done && count == kBlockBytes, "OpenSSL computes a tag");
}

}  // namespace

struct SecretAuthenticator::Shared {
  struct Secret {
    std::string text;
    CipherKey key{};
  };
  Secret Stretch(std::string_view text) const {
    return text.empty() ? Secret() : Secret{std::string(text), StretchSecret(text, cluster_name)};
  }

  std::string cluster_name;
  std::atomic<uint64_t> version = 1;
  std::mutex mutex;  // held to change the secrets, and to read them outside of SetSecrets
  Secret signing;
  Secret accepted;
};

SecretAuthenticator::SecretAuthenticator(std::string_view secret, std::string_view cluster_name)
    : shared_(std::make_shared<Shared>()) {
  shared_->cluster_name = cluster_name;
  shared_->signing = shared_->Stretch(secret);
}

SecretAuthenticator::SecretAuthenticator(const SecretAuthenticator& other)
    : FrameAuthenticator(other), shared_(other.shared_) {}

Status SecretAuthenticator::SetSecrets(const ClusterSecrets& secrets) {
  Shared::Secret signing = shared_->signing;
  Shared::Secret accepted = shared_->accepted;
  if (secrets.signing == signing.text) {
    if (secrets.accepted != accepted.text) accepted = shared_->Stretch(secrets.accepted);
  } else if (!accepted.text.empty() && secrets.signing == accepted.text &&
             secrets.accepted == signing.text) {
    std::swap(signing, accepted);
  } else {
    return Status::InvalidArgument(
        "that would cut this node off. First set cluster-secret-accepted to the new secret on all "
        "nodes, then swap the two in one CONFIG SET");
  }
  const std::lock_guard lock(shared_->mutex);
  shared_->signing = std::move(signing);
  shared_->accepted = std::move(accepted);
  ++shared_->version;
  return Status::Ok();
}

void SecretAuthenticator::FollowSecrets() const {
  if (version_ == shared_->version) return;
  const std::lock_guard lock(shared_->mutex);
  version_ = shared_->version;
  signing_ = std::make_unique<KeyedMac>(shared_->signing.key);
  accepted_ =
      shared_->accepted.text.empty() ? nullptr : std::make_unique<KeyedMac>(shared_->accepted.key);
}

size_t SecretAuthenticator::tag_bytes() const {
  return KeyedMac::kBlockBytes;
}

void SecretAuthenticator::Sign(std::string_view bytes, std::span<char> tag) const {
  FollowSecrets();
  signing_->Sign(bytes, tag);
}

bool SecretAuthenticator::Accepts(std::string_view bytes, std::string_view tag) const {
  FollowSecrets();
  return signing_->Accepts(bytes, tag) || (accepted_ != nullptr && accepted_->Accepts(bytes, tag));
}

}  // namespace torc::cluster
