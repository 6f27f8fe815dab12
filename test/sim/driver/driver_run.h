#pragma once

// One run of the shipped driver. The seed chooses a cluster and its settings; clients use it under faults
// (driver_faults.h), and a ClusterWatch checks the replicas at every turn. When all is mended:
//   - the cluster becomes safe again, serves every key, and all copies of each are equal;
//   - the strings' history is linearizable, and that of the lists strictly serializable, but for
//     what a recovery may lose;
//   - no lock, intent or decision of a transaction is left.

#include <cstdint>
#include <string>

#include "node/txn/txn_message.h"

namespace torc::cluster::sim {

struct DriverResult {
  std::string violation{};  // empty: no rule was broken
  uint64_t trace = 0;       // a hash of all frames and replies, and their times
  uint64_t operations = 0;  // but for those with WATCH, which fail where nothing is wrong
  uint64_t operations_ok = 0;
  uint64_t watched_ok = 0;
  uint64_t forwarded = 0;  // commands, from one node to another
  uint64_t ambushes = 0;   // that were sprung
  uint64_t breaks = 0;     // in the histories of partitions: they went on without a quorum, or anew
  std::string story{};     // the settings, and a line for each fault
};

enum class Workload : uint8_t {
  kOneSlot,       // clients of a cluster
  kTransactions,  // beside them those of the standalone port, and more faults
  kLongLogs,      // beside them a BulkWriter
  kForwarding,  // commands of one slot and pipelines, at the standalone port or with cluster-forward
  kElections,   // more faults, lost and late frames, and members that are replaced within a second
  kHealing,     // no disks, or cluster-on-quorum-loss, under faults that take quorums away
  kRecovery,    // most nodes are lost, and an operator confirms CLUSTER RECOVER
  kOperators,   // a rollout with empty disks, or a damaged file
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
    kCount,
  };
  TxnMessage::Kind kind{};
  Blow blow{};
};
// Transactions, with this fault again and again and no other.
DriverResult RunDriver(uint64_t seed, Ambush ambush);

}  // namespace torc::cluster::sim
