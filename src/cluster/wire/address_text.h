#pragma once

// A node's address as one word, as the topology keeps it: host:port@bus_port,tls_port. The host may
// contain colons (IPv6). A port that is not there is 0.

#include <optional>
#include <string>
#include <string_view>

#include "cluster/gossip/gossip_types.h"

namespace torc::cluster {

std::string AddressText(const NodeAddress& address);
// Nothing if it is not exactly such a word.
std::optional<NodeAddress> ParseAddress(std::string_view text);

}  // namespace torc::cluster
