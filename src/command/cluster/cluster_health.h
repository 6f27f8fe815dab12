#pragma once

// ClusterHealth: how a cluster fares as one node judges it, in words. CLUSTER INFO, CLUSTER HEALTH, the
// probes, metrics, the page and the log all show this one.

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace torc {

struct ClusterHealth {
  static constexpr std::array<std::string_view, 3> kPartitionStates = {"safe", "at_risk", "down"};
  static constexpr std::array<std::string_view, 4> kNodeStates = {"well", "slow", "failing",
                                                                  "gone"};

  struct NodeLine {
    std::string name;
    std::string address;  // host:port
    std::string_view state;
    std::string drain_refusal{};  // why it may not be drained now; empty if it may
  };
  // Something that is not as it should be.
  struct Finding {
    std::string_view state;  // of a partition or a node, or "catching_up"
    std::string cause;
    std::string remedy;
    bool operator==(const Finding&) const = default;
  };

  // Balancing by load, and scaling.
  struct Load {
    std::string_view balance = "waiting";
    uint64_t cpu_percent = 0;                // this node's, per thread
    bool has_busy_core = false;              // its threads together use cluster-scale-cpu of one
    uint64_t busiest_percent = 0;            // the busiest node's CPU use, relative to the mean
    uint64_t largest_partition_percent = 0;  // of the bytes of this node's keys and copies
    // Ordered by this node since it started.
    uint64_t leads_moved = 0;
    uint64_t copies_moved = 0;
    uint64_t thread_moves = 0;
    uint64_t hot_key_hits = 0;
    uint64_t hot_key_recalls = 0;
    uint64_t nodes_wanted = 0;  // 0: this node is no member
    std::string_view wanted_for = "present";
  };

  std::string_view state = "down";  // of the partition that fares worst
  std::array<size_t, kPartitionStates.size()> partition_counts{};
  std::array<size_t, kNodeStates.size()> node_counts{};
  size_t slots_down = 0;
  std::vector<NodeLine> nodes;
  std::vector<Finding> findings;  // the worst first

  Load load;

  // Of this node.
  bool leads_all = false;  // the cluster has one partition, and this node leads it
  bool is_diskless = false;
  bool is_disk_slow = false;
  bool is_disk_failing = false;
  // Partitions that it has continued without their quorum.
  uint64_t recovered_from_copy = 0;
  uint64_t recovered_empty = 0;
  // Why this node is not ready, and why it may not be stopped now; empty if it is, or may.
  std::string unready = "This node is starting.";
  std::string indispensable;

  // What CLUSTER RECOVER would do, for the operator, and what confirms it; empty: nothing can be confirmed.
  std::string recovery = "This node is starting.\n";
  std::string recovery_token;
};

}  // namespace torc
