#include "lsm/rocks_encryption.h"

#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <rocksdb/env_encryption.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <string>
#include <string_view>
#include <utility>

#include "base/bytes.h"

namespace torc {
namespace {

constexpr size_t kCounterSaltBytes = 24;
constexpr size_t kCounterPrefixBytes = kCounterMagic.size() + FileKey::kIdBytes + kCounterSaltBytes;
constexpr size_t kAesBlockBytes = 16;

using CipherContext = std::unique_ptr<EVP_CIPHER_CTX, void (*)(EVP_CIPHER_CTX*)>;

// Fetched once: a lookup is slow, and leaves state on the library's threads.
const EVP_CIPHER* CounterCipher() {
  static const std::unique_ptr<EVP_CIPHER, void (*)(EVP_CIPHER*)> cipher(
      EVP_CIPHER_fetch(nullptr, "AES-256-CTR", nullptr), EVP_CIPHER_free);
  return cipher.get();
}

class CounterStream final : public rocksdb::BlockAccessCipherStream {
 public:
  explicit CounterStream(const FileKey::Bytes& key) : key_(key) {}

  size_t BlockSize() override { return kAesBlockBytes; }
  // Several threads read a file at once, so each call has a context of its own.
  rocksdb::Status Encrypt(uint64_t offset, char* data, size_t size_bytes) override {
    std::array<uint8_t, kAesBlockBytes> counter{};
    StoreLe(counter.data() + sizeof(uint64_t), __builtin_bswap64(offset / kAesBlockBytes));
    const CipherContext context(EVP_CIPHER_CTX_new(), EVP_CIPHER_CTX_free);
    const auto run = [&](uint8_t* bytes, size_t count) {
      int done = 0;
      return EVP_EncryptUpdate(context.get(), bytes, &done, bytes, static_cast<int>(count)) == 1;
    };
    std::array<uint8_t, kAesBlockBytes> skipped{};
    const bool is_done = context != nullptr && size_bytes <= INT32_MAX &&
                         EVP_EncryptInit_ex(context.get(), CounterCipher(), nullptr, key_.data(),
                                            counter.data()) == 1 &&
                         run(skipped.data(), offset % kAesBlockBytes) &&
                         run(reinterpret_cast<uint8_t*>(data), size_bytes);
    return is_done ? rocksdb::Status::OK() : rocksdb::Status::IOError("AES has failed");
  }
  rocksdb::Status Decrypt(uint64_t offset, char* data, size_t size_bytes) override {
    return Encrypt(offset, data, size_bytes);
  }

 private:
  // Only the base's Encrypt and Decrypt call these.
  void AllocateScratch(std::string& /*scratch*/) override {}
  rocksdb::Status EncryptBlock(uint64_t index, char* data, char* /*scratch*/) override {
    return Encrypt(index * kAesBlockBytes, data, kAesBlockBytes);
  }
  rocksdb::Status DecryptBlock(uint64_t index, char* data, char* scratch) override {
    return EncryptBlock(index, data, scratch);
  }

  FileKey::Bytes key_;
};

class CounterProvider final : public rocksdb::EncryptionProvider {
 public:
  explicit CounterProvider(std::vector<FileKey> keys) : keys_(std::move(keys)) {}

  const char* Name() const override { return "torc"; }
  size_t GetPrefixLength() const override { return kCounterPrefixBytes; }

  rocksdb::Status CreateNewPrefix(const std::string& /*path*/, char* prefix,
                                  size_t /*size_bytes*/) const override {
    const std::string head = std::string(kCounterMagic) + keys_.front().id;
    std::ranges::copy(head, prefix);
    const int drawn = getentropy(prefix + head.size(), kCounterSaltBytes);
    return drawn == 0 ? rocksdb::Status::OK() : rocksdb::Status::IOError("there is no random salt");
  }

  rocksdb::Status CreateCipherStream(
      const std::string& path, const rocksdb::EnvOptions& /*options*/, rocksdb::Slice& prefix,
      std::unique_ptr<rocksdb::BlockAccessCipherStream>* stream) override {
    ByteReader reader({prefix.data(), prefix.size()});
    const bool is_ours = reader.Bytes(kCounterMagic.size()) == kCounterMagic;
    const auto key = std::ranges::find(keys_, reader.Bytes(FileKey::kIdBytes), &FileKey::id);
    const std::string_view salt = reader.Bytes(kCounterSaltBytes);
    if (!is_ours || !reader.ok() || key == keys_.end()) {
      return rocksdb::Status::Corruption(path, "is not encrypted with a key of this server");
    }
    *stream = std::make_unique<CounterStream>(key->ForSalt(salt));
    // RocksDB's threads outlive OpenSSL, which then cannot free what it has kept for them.
    OPENSSL_thread_stop();
    return rocksdb::Status::OK();
  }

  rocksdb::Status AddCipher(const std::string& /*descriptor*/, const char* /*cipher*/,
                            size_t /*size_bytes*/, bool /*for_write*/) override {
    return rocksdb::Status::NotSupported();
  }

 private:
  std::vector<FileKey> keys_;
};

}  // namespace

std::unique_ptr<rocksdb::Env> EncryptedRocksEnv(std::vector<FileKey> keys) {
  return std::unique_ptr<rocksdb::Env>(rocksdb::NewEncryptedEnv(
      rocksdb::Env::Default(), std::make_shared<CounterProvider>(std::move(keys))));
}

}  // namespace torc
