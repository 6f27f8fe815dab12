#include "net/ip_address.h"

#include <arpa/inet.h>
#include <netinet/in.h>

#include <cstring>

#include "base/check.h"
#include "base/text.h"
#include "net/address_text.h"

namespace torc {
namespace {

size_t AddressBytesOf(std::string_view text) {
  return text.find(':') == std::string_view::npos ? IpAddress::kV4Bytes : IpAddress::kV6Bytes;
}

}  // namespace

IpAddress::IpAddress(std::string_view bytes) {
  TORC_CHECK(bytes.size() == kV4Bytes || bytes.size() == kV6Bytes, "the size of an IP address");
  std::memcpy(&bytes_[kV6Bytes - bytes.size()], bytes.data(), bytes.size());
}

std::optional<IpAddress> IpAddress::Parse(std::string_view text) {
  if (text.find('\0') != std::string_view::npos) return std::nullopt;
  std::string bytes(AddressBytesOf(text), '\0');
  const int family = bytes.size() == kV4Bytes ? AF_INET : AF_INET6;
  if (inet_pton(family, std::string(text).c_str(), bytes.data()) != 1) return std::nullopt;
  return IpAddress(bytes);
}

std::optional<IpAddress> IpAddress::OfPeer(std::string_view text) {
  const std::string_view host = text.substr(0, text.rfind(':'));
  return Parse(host.starts_with('[') ? host.substr(1, host.size() - 2) : host);
}

sockaddr_storage IpAddress::SocketAddress(uint16_t port) const {
  sockaddr_storage address{};
  sockaddr_in6 v6{};
  std::memcpy(&v6.sin6_addr, bytes_.data(), kV6Bytes);
  if (IN6_IS_ADDR_V4MAPPED(&v6.sin6_addr)) {
    sockaddr_in v4{};
    v4.sin_family = AF_INET;
    v4.sin_port = htons(port);
    std::memcpy(&v4.sin_addr, &bytes_[kV6Bytes - kV4Bytes], kV4Bytes);
    std::memcpy(&address, &v4, sizeof(v4));
  } else {
    v6.sin6_family = AF_INET6;
    v6.sin6_port = htons(port);
    std::memcpy(&address, &v6, sizeof(v6));
  }
  return address;
}

std::string IpAddress::Text(uint16_t port) const {
  return AddressText(SocketAddress(port), sizeof(sockaddr_storage));
}

bool IpAddress::IsLoopback() const {
  return IsLocalAddress(SocketAddress(0));
}

bool IpAddress::SharesPrefix(const IpAddress& other, size_t bits) const {
  const size_t whole = bits / 8;
  if (std::memcmp(bytes_.data(), other.bytes_.data(), whole) != 0) return false;
  return bits % 8 == 0 || (bytes_[whole] ^ other.bytes_[whole]) >> (8 - bits % 8) == 0;
}

std::optional<IpRange> IpRange::Parse(std::string_view text) {
  const size_t slash = text.find('/');
  const std::optional<IpAddress> first = IpAddress::Parse(text.substr(0, slash));
  const size_t all_bits = 8 * AddressBytesOf(text);
  const uint64_t bits = slash == std::string_view::npos
                            ? all_bits
                            : ParseUint64(text.substr(slash + 1)).value_or(UINT64_MAX);
  if (!first.has_value() || bits > all_bits) return std::nullopt;
  return IpRange{*first, 8 * IpAddress::kV6Bytes - all_bits + bits};
}

}  // namespace torc
