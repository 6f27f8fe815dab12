#include "cluster/topology/node_metadata.h"

#include <algorithm>

#include "base/bytes.h"

namespace torc::cluster {
namespace {

constexpr uint8_t kRests = 1;
constexpr size_t kMovedPartitionBytes = 3;

std::string NodeMetadataName(NodeId id) {
  return std::string(NodeMetadata::kPrefix) + std::to_string(id.value());
}

}  // namespace

TopologyCommand ShowNodeMetadata(NodeId id, const NodeMetadata& node_metadata) {
  TopologyCommand command{.kind = TopologyCommand::Kind::kSetPolicy, .name = NodeMetadataName(id)};
  ByteWriter writer(&command.bytes);
  writer.U32(node_metadata.memory_mb);
  writer.U8(node_metadata.rests ? kRests : 0);
  writer.Blob(node_metadata.hostname);
  writer.Blob(node_metadata.client_ipv4);
  writer.Blob(node_metadata.client_ipv6);
  writer.U16(node_metadata.client_port);
  writer.U16(node_metadata.client_tls_port);
  writer.U16(node_metadata.replica_port);
  writer.U16(node_metadata.replica_tls_port);
  writer.U16(node_metadata.standalone_port);
  writer.U16(node_metadata.standalone_tls_port);
  writer.U8(static_cast<uint8_t>(node_metadata.role));
  writer.U8(node_metadata.lead_priority);
  writer.Blob(node_metadata.moved);
  writer.U8(0);  // unused
  writer.U16(node_metadata.sentinel_port);
  writer.U16(node_metadata.sentinel_tls_port);
  writer.U32(node_metadata.heal_after_s);
  writer.U8(static_cast<uint8_t>(node_metadata.version));
  return command;
}

std::optional<NodeMetadata> DecodeNodeMetadata(std::string_view bytes) {
  ByteReader reader(bytes);
  NodeMetadata node_metadata;
  node_metadata.memory_mb = reader.U32();
  node_metadata.rests = (reader.U8() & kRests) != 0;
  node_metadata.version = ClusterVersion::kOldest;
  node_metadata.hostname = reader.Blob(NodeMetadata::kTextBytesMax);
  node_metadata.client_ipv4 = reader.Blob(NodeMetadata::kTextBytesMax);
  node_metadata.client_ipv6 = reader.Blob(NodeMetadata::kTextBytesMax);
  node_metadata.client_port = reader.U16();
  node_metadata.client_tls_port = reader.U16();
  if (!reader.ok()) return std::nullopt;
  const uint16_t replica_port = reader.U16();
  const uint16_t replica_tls_port = reader.U16();
  if (reader.ok()) {
    node_metadata.replica_port = replica_port;
    node_metadata.replica_tls_port = replica_tls_port;
  }
  node_metadata.standalone_port = reader.U16();
  node_metadata.standalone_tls_port = reader.U16();
  const auto role = static_cast<NodeRole>(reader.U8());
  if (role > NodeRole::kReader) return node_metadata;
  node_metadata.role = role;
  node_metadata.lead_priority = reader.U8();
  node_metadata.moved = reader.Blob(kMovedPartitionBytes * kSlotCount);
  reader.U8();  // unused
  node_metadata.sentinel_port = reader.U16();
  node_metadata.sentinel_tls_port = reader.U16();
  node_metadata.heal_after_s = reader.U32();
  node_metadata.version =
      std::max(static_cast<ClusterVersion>(reader.U8()), ClusterVersion::kOldest);
  return node_metadata;
}

std::string EncodeMovedPartitions(const MovedPartitions& moved) {
  std::string bytes;
  ByteWriter writer(&bytes);
  for (const auto& [partition, shard] : moved) {
    writer.U16(partition.value());
    writer.U8(shard);
  }
  return bytes;
}

MovedPartitions MovedPartitionsOf(const TopologyState& topology, NodeId id) {
  const NodeMetadata node_metadata = NodeMetadataOf(topology, id);
  MovedPartitions moved;
  for (ByteReader reader(node_metadata.moved); reader.remaining() >= kMovedPartitionBytes;) {
    const PartitionId partition(reader.U16());
    moved[partition] = reader.U8();
  }
  return moved;
}

bool HasNodeMetadata(const TopologyState& topology, NodeId id) {
  return topology.policies().contains(NodeMetadataName(id));
}

NodeMetadata NodeMetadataOf(const TopologyState& topology, NodeId id) {
  const auto found = topology.policies().find(NodeMetadataName(id));
  if (found == topology.policies().end()) return {};
  return DecodeNodeMetadata(found->second).value_or(NodeMetadata());
}

}  // namespace torc::cluster
