#pragma once

// NodeMetadata: what a node publishes about itself besides its address. It is stored as a policy of
// the topology, which releases that do not know it preserve and ignore. The bytes are in FORMAT.md.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/cluster_version.h"
#include "cluster/topology/moved_partitions.h"
#include "cluster/topology/topology_state.h"

namespace torc::cluster {

// cluster-node-role. The values are in the topology.
enum class NodeRole : uint8_t {
  kFull,     // keeps copies, votes and leads
  kWitness,  // only votes
  kReader,   // keeps additional copies, which neither vote nor lead
};

struct NodeMetadata {
  static constexpr std::string_view kPrefix = "card/";
  static constexpr size_t kTextBytesMax = 255;

  uint32_t memory_mb = 0;  // for keys; 0: not known
  bool rests = false;      // the node keeps its copies, but leaves leadership to others
  // Announced to clients in place of the node's address; empty or 0: the address applies.
  std::string hostname{};
  std::string client_ipv4{};
  std::string client_ipv6{};
  uint16_t client_port = 0;
  uint16_t client_tls_port = 0;
  // The ports at which clients see the node as a replica; 0: none.
  uint16_t replica_port = 0;
  uint16_t replica_tls_port = 0;
  uint16_t standalone_port = 0;
  uint16_t standalone_tls_port = 0;
  uint16_t sentinel_port = 0;
  uint16_t sentinel_tls_port = 0;
  ClusterVersion version = ClusterVersion::kNewest;  // the highest that it offers
  NodeRole role = NodeRole::kFull;
  uint8_t lead_priority = 0;  // of a partition's owners, one with the highest leads
  std::string moved{};        // MovedPartitions. It stays encoded, because few readers need it
  uint32_t heal_after_s = 0;  // as in force; 0: written by a release without it
  bool operator==(const NodeMetadata&) const = default;
};

// The prefix of another policy of each node without a disk: its configured users (FORMAT.md).
inline constexpr std::string_view kUserNotePrefix = "configured-users/";

// Returns the command that stores the metadata in the topology.
TopologyCommand ShowNodeMetadata(NodeId id, const NodeMetadata& node_metadata);
// Returns nothing if malformed. Trailing bytes are ignored: later releases may add fields.
std::optional<NodeMetadata> DecodeNodeMetadata(std::string_view bytes);
std::string EncodeMovedPartitions(const MovedPartitions& moved);
MovedPartitions MovedPartitionsOf(const TopologyState& topology, NodeId id);
bool HasNodeMetadata(const TopologyState& topology, NodeId id);
// Returns empty metadata if the node has published none.
NodeMetadata NodeMetadataOf(const TopologyState& topology, NodeId id);

}  // namespace torc::cluster
