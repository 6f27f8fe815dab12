#pragma once

// FormerLeads: the partitions that this node has led until a while ago. Clients go by a slot map that
// may be that old, or visit one node after another while leads move. So for some time the node still
// answers for such a partition: READONLY reads are fresh, SCAN includes it, and FLUSHALL reaches it.
//
// A process does not know what it led before it started, and assumes it led what the placement gives
// it. All times are Unix seconds. Thread-safe.

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "base/ids.h"

namespace torc::cluster {

class FormerLeads {
 public:
  // How old a client's slot map is taken to be at most, and how long it may pause within a scan.
  static constexpr int64_t kRecentS = 60;
  // How long a scan of all nodes may take to get to this one.
  static constexpr int64_t kScanS = 300;

  explicit FormerLeads(size_t partition_count) : leads_(partition_count) {}

  // --- What happens
  void Start(int64_t now_s) { started_s_ = now_s; }
  // The node was in the cluster before this process started.
  void Recovered() { has_recovered_ = true; }
  // Whether the placement wants this node to lead it.
  void SetPlacedHere(PartitionId partition, bool is_here) { At(partition).is_placed = is_here; }
  enum class Keys : bool { kNone, kSome };
  void Lost(PartitionId partition, Keys keys, int64_t now_s);
  // A client scans this node, or another. True if the others should hear of it again.
  bool ScannedHere(int64_t now_s);
  void ScannedElsewhere(int64_t now_s) { scanned_s_ = now_s; }

  // --- What follows for a partition that the node does not lead
  // Whether a client that connected at that time may still take this node for the leader.
  bool MisleadsClient(PartitionId partition, int64_t connected_s) const;
  bool IsFlushed(PartitionId partition, int64_t now_s) const;
  bool IsScanned(PartitionId partition, int64_t began_s) const;
  // Whether the node lost the lead, with keys in the partition, during a scan that began at that
  // time.
  bool WasLostDuring(PartitionId partition, int64_t began_s) const;
  // Whether the node has led the partition within the last few seconds.
  bool WasJustLost(PartitionId partition, int64_t now_s) const;
  bool has_recovered() const { return has_recovered_; }

 private:
  static constexpr int64_t kNever = INT64_MIN / 2;
  struct Lead {
    std::atomic<int64_t> until_s = kNever;
    std::atomic<int64_t> keys_until_s = kNever;  // when it last lost the lead while it had keys
    std::atomic<int64_t> scan_until_s = kNever;  // likewise, while some node was being scanned
    std::atomic<bool> is_placed = false;
  };
  Lead& At(PartitionId partition) { return leads_[partition.value()]; }
  const Lead& At(PartitionId partition) const { return leads_[partition.value()]; }
  // Until when it is assumed to have been led, with keys, before the process started.
  int64_t AssumedUntil(const Lead& lead) const;

  std::vector<Lead> leads_;  // by partition
  std::atomic<int64_t> started_s_ = kNever;
  std::atomic<int64_t> scanned_s_ = kNever;
  std::atomic<int64_t> told_s_ = kNever;
  std::atomic<bool> has_recovered_ = false;
};

}  // namespace torc::cluster
