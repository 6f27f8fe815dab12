#pragma once

// The strong ids of the cluster's protocols. None of them mixes with another or with a bare
// integer.

#include <cstdint>

#include "base/ids.h"

namespace torc::cluster {

// A node's identity: random, kept in its state file. It is not an address: a node may move.
using NodeId = StrongId<struct NodeIdTag, uint64_t>;
// One lifetime of a node's state directory. A node that restarts empty is a new incarnation,
// because the promises of the previous one (votes, acknowledged entries) are lost.
using Incarnation = StrongId<struct IncarnationTag, uint64_t>;
// A Raft group: it replicates one or more partitions, or the topology log.
using GroupId = StrongId<struct GroupIdTag, uint32_t>;
// Number of a term: at most one primary per group and term.
using Term = StrongCount<struct TermTag, uint64_t>;
// Position in a group's log; the first entry has index 1, 0 means "nothing".
using LogIndex = StrongCount<struct LogIndexTag, uint64_t>;
// Version of the topology; it grows with every change of the topology log.
using Epoch = StrongCount<struct EpochTag, uint64_t>;
// Number of a heartbeat round of one primary in one term.
using Round = StrongCount<struct RoundTag, uint64_t>;
// Sequence number of a disk write that a replica has requested.
using WriteSeq = StrongCount<struct WriteSeqTag, uint64_t>;

// The group that replicates the topology.
inline constexpr GroupId kTopologyGroup{0xffffffffu};
// The partition that a data group replicates. Not for kTopologyGroup.
constexpr PartitionId PartitionOfGroup(GroupId group) {
  return PartitionId(static_cast<uint16_t>(group.value()));
}

}  // namespace torc::cluster
