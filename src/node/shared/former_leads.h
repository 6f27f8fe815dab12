#pragma once

// FormerLeads: the partitions that this node led until recently. A client may use a slot map that
// old, or visit the nodes one by one while leadership moves. So for some time the node stays
// responsible for such a partition: READONLY reads are fresh, SCAN includes it, and FLUSHALL
// reaches it.
//
// A process does not know what it led before it started, and assumes it led what the placement
// gives it. All times are Unix seconds. Thread-safe.

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "base/ids.h"

namespace torc::cluster {

class FormerLeads {
 public:
  // The assumed maximum age of a client's slot map, and of a pause within a scan.
  static constexpr int64_t kRecentS = 60;
  // How long a scan of all nodes may take to get to this one.
  static constexpr int64_t kScanS = 300;

  explicit FormerLeads(size_t partition_count) : leads_(partition_count) {}

  // --- Events
  void Start(int64_t now_s) { started_s_ = now_s; }
  // The node was in the cluster before this process started.
  void Recovered() { has_recovered_ = true; }
  // Sets whether the placement makes this node the partition's leader.
  void SetPlacedHere(PartitionId partition, bool is_here) { At(partition).is_placed = is_here; }
  enum class Keys : bool { kNone, kSome };
  void Lost(PartitionId partition, Keys keys, int64_t now_s);
  // A client scans this node (ScannedHere) or another. Returns true if the other nodes should be
  // notified again.
  bool ScannedHere(int64_t now_s);
  void ScannedElsewhere(int64_t now_s) { scanned_s_ = now_s; }

  // --- Queries about a partition that the node does not lead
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
  // Until when this node is assumed to have led the partition, with keys, before the process
  // started.
  int64_t AssumedUntil(const Lead& lead) const;

  std::vector<Lead> leads_;  // by partition
  std::atomic<int64_t> started_s_ = kNever;
  std::atomic<int64_t> scanned_s_ = kNever;
  std::atomic<int64_t> told_s_ = kNever;
  std::atomic<bool> has_recovered_ = false;
};

}  // namespace torc::cluster
