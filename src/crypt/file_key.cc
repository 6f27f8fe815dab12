#include "crypt/file_key.h"

#include <openssl/hmac.h>

#include "base/check.h"
#include "base/parse_hex.h"
#include "base/text.h"

namespace torc {
namespace {

using KeyBytes = FileKey::Bytes;

KeyBytes Derive(std::string_view key, std::string_view purpose) {
  KeyBytes derived{};
  const uint8_t* const done = HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()),
                                   reinterpret_cast<const uint8_t*>(purpose.data()), purpose.size(),
                                   derived.data(), nullptr);
  TORC_CHECK(done != nullptr, "OpenSSL has HMAC-SHA256");
  return derived;
}

}  // namespace

FileKey::Bytes FileKey::ForSalt(std::string_view salt) const {
  return Derive({reinterpret_cast<const char*>(root_key.data()), root_key.size()}, salt);
}

StatusOr<std::vector<FileKey>> ParseFileKeys(std::string_view text) {
  constexpr std::string_view kByteOrderMark = "\xEF\xBB\xBF";
  if (text.starts_with(kByteOrderMark)) text.remove_prefix(kByteOrderMark.size());
  if (text.find('\0') != std::string_view::npos) {
    return Status::InvalidArgument("it is UTF-16 or binary: save the key as plain text");
  }
  std::vector<FileKey> keys;
  size_t number = 0;
  for (std::string_view line : Split(text, '\n')) {
    ++number;
    line = TrimBlanks(line);
    if (line.empty() || line.starts_with('#')) continue;
    const std::string key = ParseHexBytes(line).value_or("");
    if (key.size() != sizeof(KeyBytes)) {
      return Status::InvalidArgument(Format(
          "line %zu is no key of 64 hexadecimal digits, as 'openssl rand -hex 32' prints one",
          number));
    }
    const KeyBytes id = Derive(key, "TORCENC1 id");
    keys.push_back({.shared_key = Derive(key, "TORCENC1 cipher"),
                    .root_key = Derive(key, "TORCENC2 root"),
                    .id = std::string(id.begin(), id.begin() + FileKey::kIdBytes)});
  }
  if (keys.empty()) return Status::InvalidArgument("there is no key in it");
  return keys;
}

}  // namespace torc
