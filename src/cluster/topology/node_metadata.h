#pragma once

// NodeMetadata: what a node says of itself beside its address. It is a policy of the topology, which
// releases that do not know it keep and pass over. The bytes are in FORMAT.md.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "cluster/topology/topology_state.h"

namespace torc::cluster {

struct NodeMetadata {
  static constexpr std::string_view kPrefix = "card/";
  static constexpr size_t kTextBytesMax = 255;

  uint32_t memory_mb = 0;  // for keys; 0: not known
  bool rests = false;      // it keeps its copies, and others lead them
  // For clients, in place of the node's address; empty or 0: that holds.
  std::string hostname{};
  std::string client_ipv4{};
  std::string client_ipv6{};
  uint16_t client_port = 0;
  uint16_t client_tls_port = 0;
  // Where clients know it as a replica; 0: nowhere.
  uint16_t replica_port = 0;
  uint16_t replica_tls_port = 0;
  uint16_t standalone_port = 0;
  uint16_t standalone_tls_port = 0;
  bool lacks_transactions = false;  // it was written by a release from before standalone-port
  bool operator==(const NodeMetadata&) const = default;
};

// What puts it into the topology.
TopologyCommand ShowNodeMetadata(NodeId id, const NodeMetadata& node_metadata);
// Nothing if the bytes do not begin with one: later releases may say more.
std::optional<NodeMetadata> DecodeNodeMetadata(std::string_view bytes);
// An empty one if the node has said nothing.
NodeMetadata NodeMetadataOf(const TopologyState& topology, NodeId id);

}  // namespace torc::cluster
