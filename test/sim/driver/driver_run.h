#pragma once

// One random run of the shipped driver. The seed chooses a cluster and its settings, and clients use it
// under faults (driver_faults.h). simulation.h has the rules.

#include <cstdint>

#include "node/wire/call_message.h"
#include "sim/driver/simulation.h"

namespace torc::cluster::sim {

enum class Workload : uint8_t {
  kOneSlot,       // clients of a cluster
  kTransactions,  // beside them those of the standalone port, and more faults
  kLongLogs,      // beside them a BulkWriter
  kForwarding,  // commands of one slot and pipelines, at the standalone port or with cluster-forward
  kElections,   // more faults, lost and late frames, and members that are replaced within a second
  kHealing,     // no disks, or cluster-on-quorum-loss, under faults that take quorums away
  kRecovery,    // most nodes are lost, and an operator confirms CLUSTER RECOVER
  kOperators,   // a rollout with empty disks, or a damaged file
  kMembers,  // up to ten nodes join, are drained and are lost; in the end all is as the topology wants it
  kSchemes,    // faults of several steps (driver_schemes.h)
  kQueries,    // as kTransactions, and IndexClients
  kSites,      // as kForwarding, in far zones, with preferred leaders, witnesses and readers
  kHotKeys,    // as kTransactions, and readers that hold leases of a few keys
  kTier,       // one of the others, by the seed, with a disk tier (sim_tier.h)
  kAvailable,  // AvailableClients, beside a few others
  kCopyReads,  // one of the others, by the seed, with reads at all nodes, which lease their copies
  kFullCache,  // as kQueries, in full memory or a full tier, with PageClients and JobClients
};
DriverResult RunDriver(uint64_t seed, Workload workload = Workload::kOneSlot);

// A fault that waits for the next message of a kind between two machines.
struct Ambush {
  enum class Blow : uint8_t {
    kStallLink,      // the message is late by about as long as locks last
    kSeverSender,    // nothing of the sender's arrives any more, but at the message's receiver
    kEndSender,      // the same, and the sender is killed
    kIsolateSender,  // from all, behind the message
    kKillReceiver,
    kRestartSender,  // in order, so its partitions get other leaders
    kKillAll,
    kMuteReceiver,  // Raft's frames from it are lost for a while, and those of transactions are not
    kCount,
  };
  CallMessage::Kind kind{};
  Blow blow{};
};
// Transactions, with this fault again and again and no other.
DriverResult RunDriver(uint64_t seed, Ambush ambush);

}  // namespace torc::cluster::sim
