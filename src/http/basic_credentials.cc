#include "http/basic_credentials.h"

#include <openssl/evp.h>

#include <algorithm>
#include <cstddef>

#include "base/text.h"

namespace torc {

std::optional<BasicCredentials> ReadBasicCredentials(std::string_view header) {
  constexpr std::string_view kScheme = "basic ";
  if (!EqualsIgnoreCase(header.substr(0, kScheme.size()), kScheme)) return std::nullopt;
  const std::string_view encoded = TrimBlanks(header.substr(kScheme.size()));
  if (encoded.empty() || encoded.size() % 4 != 0) return std::nullopt;
  std::string decoded(encoded.size() / 4 * 3, '\0');
  const int size_bytes = EVP_DecodeBlock(reinterpret_cast<unsigned char*>(decoded.data()),
                                         reinterpret_cast<const unsigned char*>(encoded.data()),
                                         static_cast<int>(encoded.size()));
  if (size_bytes < 0) return std::nullopt;
  // OpenSSL counts what only pads.
  const auto padding = std::min<ptrdiff_t>(std::count(encoded.end() - 2, encoded.end(), '='), 2);
  decoded.resize(static_cast<size_t>(size_bytes - padding));
  const size_t colon = decoded.find(':');
  if (colon == std::string::npos) return std::nullopt;
  BasicCredentials out{.user = decoded.substr(0, colon), .password = decoded.substr(colon + 1)};
  if (out.user.empty()) out.user = "default";
  return out;
}

std::vector<std::string> LoginCommand(std::string_view authorization, std::string client_name) {
  if (authorization.empty()) return {"HELLO", "2", "SETNAME", std::move(client_name)};
  const auto user = ReadBasicCredentials(authorization);
  if (!user) return {};
  return {"HELLO", "2", "AUTH", user->user, user->password, "SETNAME", std::move(client_name)};
}

}  // namespace torc
