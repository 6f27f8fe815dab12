#pragma once

// One run of the shipped driver. The seed chooses a cluster and its settings; clients use it while
// nodes are killed, restarted, held up, cut off, drained, and lose power or their disk. No fault
// goes beyond what the settings promise to survive. When all is mended:
//   - the cluster becomes safe again, serves every key, and all copies of each are equal;
//   - the strings' history is linearizable, and that of the lists strictly serializable;
//   - no lock, intent or decision of a transaction is left.

#include <cstdint>
#include <string>

namespace torc::cluster::sim {

struct DriverResult {
  std::string violation;  // empty: no rule was broken
  uint64_t trace = 0;     // a hash of all frames and replies, and their times
  uint64_t operations = 0;
  uint64_t operations_ok = 0;
  std::string story;  // the settings, and a line for each fault
};

// kTransactions: beside the cluster's clients, those of the standalone port, and more faults.
enum class Workload : bool { kOneSlot, kTransactions };
DriverResult RunDriver(uint64_t seed, Workload workload = Workload::kOneSlot);

}  // namespace torc::cluster::sim
