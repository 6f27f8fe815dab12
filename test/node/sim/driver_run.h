#pragma once

// One run of the shipped driver. The seed chooses a cluster and its settings; clients use it while
// nodes are killed, restarted, held up, cut off, drained, and lose power or their disk; some are cut
// off the moment they win an election. No fault goes beyond what the settings promise to survive.
// When all is mended:
//   - the cluster becomes safe again, serves every key, and all copies of each are equal;
//   - the strings' history is linearizable, and that of the lists strictly serializable;
//   - no lock, intent or decision of a transaction is left.

#include <cstdint>
#include <string>

#include "node/txn/txn_message.h"

namespace torc::cluster::sim {

struct DriverResult {
  std::string violation;    // empty: no rule was broken
  uint64_t trace = 0;       // a hash of all frames and replies, and their times
  uint64_t operations = 0;  // but for those with WATCH, which fail where nothing is wrong
  uint64_t operations_ok = 0;
  uint64_t watched_ok = 0;
  uint64_t ambushes = 0;  // that were sprung
  std::string story;      // the settings, and a line for each fault
};

// kTransactions: beside the cluster's clients, those of the standalone port, and more faults.
// kLongLogs: beside the cluster's clients, a BulkWriter.
enum class Workload : uint8_t { kOneSlot, kTransactions, kLongLogs };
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
