#include "cluster/raft/membership.h"

#include <algorithm>

#include "base/bytes.h"

namespace torc::cluster {
namespace {

bool Has(const std::vector<Member>& members, const Member& member) {
  return std::find(members.begin(), members.end(), member) != members.end();
}

void WriteMembers(const std::vector<Member>& members, ByteWriter* writer) {
  writer->Varint(members.size());
  for (const Member& member : members) WriteMember(member, writer);
}

void ReadMembers(ByteReader* reader, std::vector<Member>* members) {
  const uint64_t count = reader->Varint();
  if (count > Membership::kMembersMax) return reader->Invalidate();
  for (uint64_t i = 0; i < count && reader->ok(); ++i) members->push_back(ReadMember(reader));
}

}  // namespace

void WriteMember(const Member& member, ByteWriter* writer) {
  writer->U64(member.node.value());
  writer->U64(member.incarnation.value());
  writer->Varint(member.birth);
}

Member ReadMember(ByteReader* reader) {
  Member member;
  member.node = NodeId(reader->U64());
  member.incarnation = Incarnation(reader->U64());
  member.birth = reader->Varint();
  return member;
}

bool Membership::IsVoter(const Member& member) const {
  return Has(voters, member);
}
bool Membership::IsLearner(const Member& member) const {
  return Has(learners, member);
}

bool Membership::IsWitness(const Member& member) const {
  return Has(witnesses, member);
}

std::optional<Member> Membership::OnNode(NodeId node) const {
  for (const Member& member : voters) {
    if (member.node == node) return member;
  }
  for (const Member& member : learners) {
    if (member.node == node) return member;
  }
  return std::nullopt;
}

std::string EncodeMembership(const Membership& membership) {
  std::string bytes;
  ByteWriter writer(&bytes);
  writer.Varint(membership.version);
  writer.Varint(membership.epoch.value());
  WriteMembers(membership.voters, &writer);
  WriteMembers(membership.learners, &writer);
  // Servers that know no witnesses can read the others.
  if (!membership.witnesses.empty()) WriteMembers(membership.witnesses, &writer);
  return bytes;
}

std::optional<Membership> DecodeMembership(std::string_view bytes) {
  ByteReader reader(bytes);
  Membership membership;
  membership.version = reader.Varint();
  membership.epoch = Epoch(reader.Varint());
  ReadMembers(&reader, &membership.voters);
  ReadMembers(&reader, &membership.learners);
  if (reader.ok() && reader.remaining() > 0) {
    ReadMembers(&reader, &membership.witnesses);
    const bool are_members =
        !membership.witnesses.empty() &&
        std::all_of(membership.witnesses.begin(), membership.witnesses.end(),
                    [&](const Member& witness) { return membership.Contains(witness); });
    if (!are_members) return std::nullopt;
  }
  if (!reader.done()) return std::nullopt;
  return membership;
}

}  // namespace torc::cluster
