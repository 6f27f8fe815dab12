#pragma once

// Messages between nodes other than those of Raft and the bootstrap (FORMAT.md, sections 3 and 4):
// topology proposals, topology snapshots for a replica that is far behind, and membership checks.
// Decoding trusts nothing.

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/raft/replica_output.h"
#include "cluster/topology/topology_state.h"
#include "cluster/wire/replication_codec.h"

namespace torc::cluster {

// A command proposed for the topology log, on its way to that group's leader.
struct TopologyProposal {
  static constexpr uint8_t kHopsMax = 3;
  uint8_t hops = kHopsMax;  // how many more times it may be forwarded
  TopologyCommand command;
};

// A snapshot of the topology group: its checkpoint and the encoded state.
struct TopologyTransfer {
  SnapshotSend send;
  std::string state;
};

// Identifies a replica by group and member, with the newest term that it has seen.
struct GroupMember {
  GroupId group;
  Member member;
  Term term;
  bool operator==(const GroupMember&) const = default;
};

void EncodeProposal(const TopologyProposal& proposal, std::string* out);
std::optional<TopologyProposal> DecodeProposal(std::string_view bytes);

void EncodeTransfer(const TopologyTransfer& transfer, std::string* out);
// `from` and `to` come from the frame.
std::optional<TopologyTransfer> DecodeTransfer(NodeId from, NodeId to, std::string_view bytes);

// `content` is kMembershipCheck or kFormerMembers. The frame names the node of all the replicas.
void EncodeGroupMembers(PayloadContent content, const std::vector<GroupMember>& members,
                        std::string* out);
std::optional<std::vector<GroupMember>> DecodeGroupMembers(PayloadContent content, NodeId node,
                                                           std::string_view bytes);

}  // namespace torc::cluster
