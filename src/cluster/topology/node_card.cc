#include "cluster/topology/node_card.h"

#include "base/bytes.h"

namespace torc::cluster {
namespace {

std::string CardName(NodeId id) {
  return std::string(NodeCard::kPrefix) + std::to_string(id.value());
}

}  // namespace

TopologyCommand ShowCard(NodeId id, const NodeCard& card) {
  TopologyCommand command{.kind = TopologyCommand::Kind::kSetPolicy, .name = CardName(id)};
  ByteWriter writer(&command.bytes);
  writer.U32(card.memory_mb);
  writer.U8(card.rests ? 1 : 0);
  writer.Blob(card.hostname);
  writer.Blob(card.client_ipv4);
  writer.Blob(card.client_ipv6);
  writer.U16(card.client_port);
  writer.U16(card.client_tls_port);
  if (card.replica_port == 0 && card.replica_tls_port == 0) return command;
  writer.U16(card.replica_port);
  writer.U16(card.replica_tls_port);
  return command;
}

std::optional<NodeCard> DecodeCard(std::string_view bytes) {
  ByteReader reader(bytes);
  NodeCard card;
  card.memory_mb = reader.U32();
  card.rests = (reader.U8() & 1) != 0;
  card.hostname = reader.Blob(NodeCard::kTextBytesMax);
  card.client_ipv4 = reader.Blob(NodeCard::kTextBytesMax);
  card.client_ipv6 = reader.Blob(NodeCard::kTextBytesMax);
  card.client_port = reader.U16();
  card.client_tls_port = reader.U16();
  if (!reader.ok()) return std::nullopt;
  const uint16_t replica_port = reader.U16();
  const uint16_t replica_tls_port = reader.U16();
  if (reader.ok()) {
    card.replica_port = replica_port;
    card.replica_tls_port = replica_tls_port;
  }
  return card;
}

NodeCard CardOf(const TopologyState& topology, NodeId id) {
  const auto found = topology.policies().find(CardName(id));
  if (found == topology.policies().end()) return {};
  return DecodeCard(found->second).value_or(NodeCard());
}

}  // namespace torc::cluster
