#pragma once

// The PROXY protocol of HAProxy: a load balancer begins a connection with its client's address.
//
//   version 1   "PROXY TCP4 client server client-port server-port\r\n", at most 107 bytes; or TCP6,
//               or UNKNOWN and any text
//   version 2   a signature of 12 bytes · version and command · family and transport · u16 length,
//               big-endian · so many bytes: both addresses, both ports, and extensions
//
// Extensions are skipped, and the server's address is not used.

#include <cstddef>
#include <optional>
#include <string_view>

#include "net/stream.h"

namespace torc {

struct ProxyHeader {
  static constexpr size_t kBytesMax = 4096;

  std::string_view error{};  // static; empty: none so far
  // The header has at least so many more, so reading these takes nothing that follows it.
  size_t missing_bytes = 0;
  // Nothing: the balancer speaks for itself, as in a health check, or its client is not on TCP.
  std::optional<ProxiedPeer> client{};
};

// `bytes`: the beginning of a connection, possibly empty.
ProxyHeader ParseProxyHeader(std::string_view bytes);
// Whether a header follows, sound or not. Nothing if it takes more bytes to tell, at most 12.
std::optional<bool> BeginsWithProxyHeader(std::string_view bytes);

}  // namespace torc
