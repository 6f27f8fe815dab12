#include "cluster/wire/node_codec.h"

#include "base/bytes.h"

namespace torc::cluster {
namespace {

// A node has at most a replica of each partition and one of the topology.
constexpr uint64_t kGroupMembersMax = kSlotCount + 1;
constexpr size_t kMembershipBytesMax = 4096;

void WriteMemberOfNode(const Member& member, ByteWriter* writer) {
  writer->U64(member.incarnation.value());
  writer->Varint(member.birth);
}

Member ReadMemberOfNode(NodeId node, ByteReader* reader) {
  Member member;
  member.node = node;
  member.incarnation = Incarnation(reader->U64());
  member.birth = reader->VarintUpTo();
  return member;
}

bool BeginsWith(PayloadContent content, ByteReader* reader) {
  return reader->U8() == static_cast<uint8_t>(content);
}

}  // namespace

void EncodeProposal(const TopologyProposal& proposal, std::string* out) {
  ByteWriter writer(out);
  writer.U8(static_cast<uint8_t>(PayloadContent::kProposal));
  writer.U8(proposal.hops);
  writer.Bytes(EncodeTopologyCommand(proposal.command));
}

std::optional<TopologyProposal> DecodeProposal(std::string_view bytes) {
  ByteReader reader(bytes);
  if (!BeginsWith(PayloadContent::kProposal, &reader)) return std::nullopt;
  TopologyProposal proposal;
  proposal.hops = reader.U8();
  if (!reader.ok() || proposal.hops > TopologyProposal::kHopsMax) return std::nullopt;
  auto command = DecodeTopologyCommand(bytes.substr(2));
  if (!command.has_value()) return std::nullopt;
  proposal.command = std::move(*command);
  return proposal;
}

void EncodeTransfer(const TopologyTransfer& transfer, std::string* out) {
  const SnapshotSend& send = transfer.send;
  ByteWriter writer(out);
  writer.U8(static_cast<uint8_t>(PayloadContent::kTopologyTransfer));
  WriteMemberOfNode(send.from, &writer);
  WriteMemberOfNode(send.to, &writer);
  writer.Varint(send.term.value());
  writer.Varint(send.checkpoint.index.value());
  writer.Varint(send.checkpoint.term.value());
  writer.Blob(EncodeMembership(send.checkpoint.membership));
  writer.Bytes(transfer.state);
}

std::optional<TopologyTransfer> DecodeTransfer(NodeId from, NodeId to, std::string_view bytes) {
  ByteReader reader(bytes);
  if (!BeginsWith(PayloadContent::kTopologyTransfer, &reader)) return std::nullopt;
  TopologyTransfer transfer;
  SnapshotSend& send = transfer.send;
  send.group = kTopologyGroup;
  send.from = ReadMemberOfNode(from, &reader);
  send.to = ReadMemberOfNode(to, &reader);
  send.term = Term(reader.VarintUpTo());
  send.checkpoint.index = LogIndex(reader.VarintUpTo());
  send.checkpoint.term = Term(reader.VarintUpTo());
  const auto membership = DecodeMembership(reader.Blob(kMembershipBytesMax));
  if (!membership.has_value()) return std::nullopt;
  send.checkpoint.membership = *membership;
  transfer.state = reader.Bytes(reader.remaining());
  // The state is empty if the group has not committed anything yet.
  if (!transfer.state.empty() && !TopologyState::Decode(transfer.state)) return std::nullopt;
  return transfer;
}

void EncodeGroupMembers(PayloadContent content, const std::vector<GroupMember>& members,
                        std::string* out) {
  ByteWriter writer(out);
  writer.U8(static_cast<uint8_t>(content));
  writer.Varint(members.size());
  for (const GroupMember& named : members) {
    writer.U32(named.group.value());
    WriteMemberOfNode(named.member, &writer);
    writer.Varint(named.term.value());
  }
}

std::optional<std::vector<GroupMember>> DecodeGroupMembers(PayloadContent content, NodeId node,
                                                           std::string_view bytes) {
  ByteReader reader(bytes);
  if (!BeginsWith(content, &reader)) return std::nullopt;
  const uint64_t count = reader.Varint();
  if (count > kGroupMembersMax) return std::nullopt;
  std::vector<GroupMember> members;
  for (uint64_t i = 0; i < count && reader.ok(); ++i) {
    const GroupId group(reader.U32());
    const Member member = ReadMemberOfNode(node, &reader);
    members.push_back({group, member, Term(reader.VarintUpTo())});
  }
  if (!reader.done()) return std::nullopt;
  return members;
}

}  // namespace torc::cluster
