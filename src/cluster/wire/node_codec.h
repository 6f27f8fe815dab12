#pragma once

// What nodes say to one another beside the words of their replicas and of the bootstrap (FORMAT.md,
// sections 3 and 4): proposals for the topology, its state for a replica that is far behind, and which
// replicas have left their groups. Decoding trusts nothing.

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/raft/replica_output.h"
#include "cluster/topology/topology_state.h"
#include "cluster/wire/replication_codec.h"

namespace torc::cluster {

// A command that somebody wants in the topology log, on its way to that group's primary.
struct TopologyProposal {
  static constexpr uint8_t kHopsMax = 3;
  uint8_t hops = kHopsMax;  // it may be passed on so often
  TopologyCommand command;
};

// A checkpoint of the topology group and its bytes.
struct TopologyTransfer {
  SnapshotSend send;
  std::string state;
};

// A replica by its group and its name there, and the newest term it has heard of.
struct GroupMember {
  GroupId group;
  Member member;
  Term term;
  bool operator==(const GroupMember&) const = default;
};

void EncodeProposal(const TopologyProposal& proposal, std::string* out);
std::optional<TopologyProposal> DecodeProposal(std::string_view bytes);

void EncodeTransfer(const TopologyTransfer& transfer, std::string* out);
// `from` and `to` are the frame's.
std::optional<TopologyTransfer> DecodeTransfer(NodeId from, NodeId to, std::string_view bytes);

// `content` is kMembershipCheck or kFormerMembers; all replicas are on one node, which the frame names.
void EncodeGroupMembers(PayloadContent content, const std::vector<GroupMember>& members,
                        std::string* out);
std::optional<std::vector<GroupMember>> DecodeGroupMembers(PayloadContent content, NodeId node,
                                                           std::string_view bytes);

}  // namespace torc::cluster
