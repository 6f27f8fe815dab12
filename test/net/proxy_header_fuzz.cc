// Arbitrary bytes as the beginning of a load balancer's connection: read in the steps that the parser
// asks for, they come to the same as at once, within the limit.
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "base/check.h"
#include "net/ip_address.h"
#include "net/proxy_header.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size_bytes) {
  using namespace torc;
  const std::string_view bytes(reinterpret_cast<const char*>(data), size_bytes);
  const ProxyHeader whole = ParseProxyHeader(bytes);
  ProxyHeader header = ParseProxyHeader({});
  size_t asked_bytes = 0;
  while (header.missing_bytes > 0 && asked_bytes < size_bytes) {
    asked_bytes += header.missing_bytes;
    TORC_CHECK(asked_bytes <= ProxyHeader::kBytesMax, "a header within its limit");
    header = ParseProxyHeader(bytes.substr(0, asked_bytes));
  }
  TORC_CHECK(header.error == whole.error, "the same verdict in steps");
  TORC_CHECK(header.client == whole.client, "the same client in steps");
  if (!header.client.has_value()) return 0;
  TORC_CHECK(ParseProxyHeader(bytes.substr(0, asked_bytes - 1)).missing_bytes == 1,
             "nothing is read beyond the header");
  TORC_CHECK(IpAddress::OfPeer(header.client->address).has_value(), "a client has an IP address");
  return 0;
}
