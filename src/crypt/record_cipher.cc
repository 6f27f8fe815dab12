#include "crypt/record_cipher.h"

#include <openssl/evp.h>
#include <openssl/rand.h>

#include <utility>

#include "base/bytes.h"
#include "base/check.h"

namespace torc {
namespace {

constexpr size_t kFieldsBytes = 16;  // position, length, offset
constexpr size_t kTagBytes = 16;
constexpr size_t kHeadBytes = RecordCipher::kOverheadBytes - kTagBytes;

uint8_t* Octets(char* bytes) {
  return reinterpret_cast<uint8_t*>(bytes);
}
const uint8_t* Octets(const char* bytes) {
  return reinterpret_cast<const uint8_t*>(bytes);
}

void Require(int result) {
  TORC_CHECK(result == 1, "OpenSSL has AES-256-GCM and random bytes");
}

}  // namespace

RecordCipher::RecordCipher(FileKey key, CipherVersion version)
    : key_(std::move(key)), version_(version), context_(EVP_CIPHER_CTX_new(), EVP_CIPHER_CTX_free) {
  TORC_CHECK(context_ != nullptr, "there is memory for a cipher");
  Require(EVP_EncryptInit_ex(context_.get(), EVP_aes_256_gcm(), nullptr, nullptr, nullptr));
}

void RecordCipher::set_version(CipherVersion version) {
  version_ = version;
  last_position_.reset();
}

// In version 2 the position is the nonce, so one that is written again needs another key.
void RecordCipher::NextSalt(uint64_t position) {
  if (!last_position_.has_value() || position <= *last_position_ ||
      position - first_position_ >= kBytesPerKey) {
    Require(RAND_bytes(Octets(salt_.data()), static_cast<int>(salt_.size())));
    first_position_ = position;
  } else if (version_ == CipherVersion::kSharedKey) {
    StoreLe(salt_.data(), LoadLe<uint64_t>(salt_.data()) + 1);
  }
  last_position_ = position;
}

void RecordCipher::UseKey(CipherVersion version, std::string_view salt) {
  if (version == CipherVersion::kSharedKey) salt = {};
  if (context_salt_ == salt) return;
  const FileKey::Bytes key = salt.empty() ? key_.shared_key : key_.ForSalt(salt);
  Require(EVP_EncryptInit_ex(context_.get(), nullptr, nullptr, key.data(), nullptr));
  context_salt_ = salt;
}

void RecordCipher::Run(Way way, CipherVersion version, uint64_t position, const char* head,
                       std::string_view from, char* to) {
  const std::string_view salt(head + kFieldsBytes, sizeof(Salt));
  UseKey(version, salt);
  Salt counted{};
  StoreLe(counted.data(), position);
  const char* const nonce = version == CipherVersion::kSharedKey ? salt.data() : counted.data();
  std::array<char, kFieldsBytes + sizeof(position)> associated{};
  std::memcpy(associated.data(), head, kFieldsBytes);
  StoreLe(&associated[kFieldsBytes], position);
  int count = 0;
  Require(EVP_CipherInit_ex(context_.get(), nullptr, nullptr, nullptr, Octets(nonce),
                            static_cast<int>(way)));
  Require(EVP_CipherUpdate(context_.get(), nullptr, &count, Octets(associated.data()),
                           static_cast<int>(associated.size())));
  if (from.empty()) return;
  Require(EVP_CipherUpdate(context_.get(), Octets(to), &count, Octets(from.data()),
                           static_cast<int>(from.size())));
}

void RecordCipher::Seal(Place place, std::string_view text, std::string* out) {
  NextSalt(place.position);
  const size_t begin = out->size();
  ByteWriter writer(out);
  writer.U32(static_cast<uint32_t>(place.position));
  writer.U32(static_cast<uint32_t>(text.size()));
  writer.U64(place.offset);
  writer.Fixed(salt_);
  out->resize(begin + text.size() + kOverheadBytes);
  char* const head = out->data() + begin;
  char* const tag = head + kHeadBytes + text.size();
  Run(Way::kEncrypt, version_, place.position, head, text, head + kHeadBytes);
  int count = 0;
  Require(EVP_CipherFinal_ex(context_.get(), Octets(tag), &count));
  Require(EVP_CIPHER_CTX_ctrl(context_.get(), EVP_CTRL_GCM_GET_TAG, kTagBytes, tag));
}

std::optional<RecordCipher::Record> RecordCipher::Open(uint64_t position, std::string_view bytes) {
  ByteReader reader(bytes);
  if (reader.U32() != static_cast<uint32_t>(position)) return std::nullopt;
  const uint32_t text_bytes = reader.U32();
  Record record{.offset = reader.U64(), .end_position = position + text_bytes + kOverheadBytes};
  reader.Bytes(sizeof(Salt));
  const std::string_view sealed = reader.Bytes(text_bytes);
  auto tag = reader.Fixed<std::array<char, kTagBytes>>();
  if (!reader.ok() || text_bytes > kTextBytesMax) return std::nullopt;
  record.text.resize(text_bytes);
  const CipherVersion other =
      version_ == CipherVersion::kOwnKeys ? CipherVersion::kSharedKey : CipherVersion::kOwnKeys;
  for (const CipherVersion version : {version_, other}) {
    Run(Way::kDecrypt, version, position, bytes.data(), sealed, record.text.data());
    Require(EVP_CIPHER_CTX_ctrl(context_.get(), EVP_CTRL_GCM_SET_TAG, kTagBytes, tag.data()));
    int count = 0;
    if (EVP_CipherFinal_ex(context_.get(), Octets(tag.data()), &count) == 1) return record;
  }
  return std::nullopt;
}

}  // namespace torc
