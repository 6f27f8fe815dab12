#pragma once

// IP addresses and ranges of them. An IPv4 address equals the same one mapped into IPv6.

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

struct sockaddr_storage;

namespace torc {

class IpAddress {
 public:
  static constexpr size_t kV4Bytes = 4;
  static constexpr size_t kV6Bytes = 16;

  // `bytes`: kV4Bytes or kV6Bytes, in network order.
  explicit IpAddress(std::string_view bytes);
  // "10.0.0.1" or "fd00::1".
  static std::optional<IpAddress> Parse(std::string_view text);
  // The inverse of Text; nothing for a Unix socket.
  static std::optional<IpAddress> OfPeer(std::string_view text);

  // As AddressText writes it.
  std::string Text(uint16_t port) const;
  bool IsLoopback() const;
  // Whether the first so many of the 128 bits are the same.
  bool SharesPrefix(const IpAddress& other, size_t bits) const;

 private:
  sockaddr_storage SocketAddress(uint16_t port) const;

  std::array<uint8_t, kV6Bytes> bytes_{0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff};
};

struct IpRange {
  // "10.0.0.0/24", "fd00::/8", or a single address.
  static std::optional<IpRange> Parse(std::string_view text);
  bool Contains(const IpAddress& address) const { return first.SharesPrefix(address, prefix_bits); }

  IpAddress first;
  size_t prefix_bits = 0;  // of 128
};

}  // namespace torc
