#include "net/ip_address.h"

#include <doctest/doctest.h>

namespace torc {
namespace {

TEST_CASE("a range has the addresses that begin with its prefix") {
  const auto has = [](const char* range, const char* peer) {
    return IpRange::Parse(range).value().Contains(IpAddress::OfPeer(peer).value());
  };
  CHECK(has("10.0.0.1", "10.0.0.1:5"));
  CHECK_FALSE(has("10.0.0.1", "10.0.0.0:5"));
  CHECK(has("10.0.0.0/23", "[::ffff:10.0.1.255]:5"));
  CHECK_FALSE(has("10.0.0.0/23", "10.0.2.0:5"));
  CHECK(has("0.0.0.0/0", "192.0.2.1:5"));
  CHECK_FALSE(has("0.0.0.0/0", "[fd00::1]:5"));
  CHECK(has("fc00::/7", "[fd00::1]:5"));
  for (const char* wrong : {"", "host", "10.0.0.0/", "10.0.0.0/33", "::/129", "10.0.0.1:80"}) {
    CHECK_FALSE(IpRange::Parse(wrong).has_value());
  }
}

}  // namespace
}  // namespace torc
