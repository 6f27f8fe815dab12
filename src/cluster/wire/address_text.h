#pragma once

// A node's address as one string, as the topology stores it: host:port@bus_port,tls_port. The host
// may contain colons (IPv6). An absent port is 0.

#include <optional>
#include <string>
#include <string_view>

#include "cluster/gossip/gossip_types.h"

namespace torc::cluster {

std::string AddressText(const NodeAddress& address);
// Returns nothing unless the text has exactly that form.
std::optional<NodeAddress> ParseAddress(std::string_view text);

}  // namespace torc::cluster
