#pragma once

// LoadModel: a placement table with the load of each partition. It predicts what each node and each
// of its threads would carry after a move (load_plan.h).
//
// A partition's CPU time is charged to its leader, at the thread that has it there. Its
// bytes are charged to all owners. Nodes are named by their index.

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "cluster/placement/placement.h"
#include "cluster/topology/moved_partitions.h"

namespace torc::cluster {

// CPU use is in cores throughout: 1 is a thread that never rests.
struct LoadedNode {
  NodeId id{};
  ZoneId zone{};
  size_t threads = 1;
  double other_cpu = 0;      // what belongs to no partition
  uint64_t limit_bytes = 0;  // 0: not known, and never full
  uint8_t lead_priority = 0;
  MovedPartitions moved{};
};

struct PartitionLoad {
  double cpu = 0;
  uint64_t bytes = 0;
};

class LoadModel {
 public:
  // `nodes` is sorted by id, and has all owners. `partitions` is indexed by partition.
  LoadModel(const PlacementTable& table, std::vector<LoadedNode> nodes,
            std::vector<PartitionLoad> partitions);

  size_t node_count() const { return nodes_.size(); }
  const LoadedNode& node(size_t index) const { return nodes_[index]; }
  size_t partition_count() const { return partitions_.size(); }
  const PartitionLoad& load(size_t partition) const { return partitions_[partition]; }
  // The first is the leader.
  std::span<const size_t> owners(size_t partition) const {
    return std::span(owners_).subspan(partition * copies_, copies_);
  }
  size_t leader(size_t partition) const { return owners_[partition * copies_]; }
  // The partitions that the node has a copy of, in no order.
  const std::vector<size_t>& held(size_t node) const { return sums_[node].held; }
  size_t led_count(size_t node) const { return sums_[node].led_count; }

  // CPU use per thread: of a node, of all that have the highest lead priority, and of a node's busiest thread.
  double Busy(size_t node) const { return sums_[node].cpu / Threads(node); }
  double mean_busy() const { return mean_busy_; }
  double BusiestThread(size_t node) const;
  // The CPU use of the hottest partition that the node leads, which no move can divide.
  double HottestLead(size_t node) const;
  // The CPU use of the thread that has the partition on that node, or would have it.
  double ThreadBusy(size_t node, size_t partition) const;
  double Threads(size_t node) const { return static_cast<double>(nodes_[node].threads); }

  // The share of the node's memory that its keys would take with `more_bytes` added.
  double Full(size_t node, double more_bytes = 0) const;
  double mean_full() const { return mean_full_; }

  bool MayLead(size_t partition, size_t node) const {
    return nodes_[node].lead_priority >= nodes_[leader(partition)].lead_priority;
  }
  // Whether `to` may take over the copy of `from`: it is no member of the group yet, and the
  // group's members would be spread over no fewer zones.
  bool MayReplace(size_t partition, size_t from, size_t to) const;

  void MoveLead(size_t partition, size_t to);
  // The lead goes with the copy.
  void MoveCopy(size_t partition, size_t from, size_t to);
  PlacementTable Table() const;

 private:
  struct Sums {
    double cpu = 0;
    std::vector<double> thread_cpu;
    double bytes = 0;
    std::vector<size_t> held;
    size_t led_count = 0;
  };

  // Returns node_count() for an unknown node.
  size_t IndexOf(NodeId id) const;
  size_t ThreadOf(size_t node, size_t partition) const {
    return ShardAfterMoves(PartitionId(static_cast<uint16_t>(partition)), nodes_[node].threads,
                           nodes_[node].moved);
  }
  // Adds the partition's CPU time to its leader, or with -1 takes it away.
  void Charge(size_t partition, int sign);

  std::vector<LoadedNode> nodes_;
  std::vector<PartitionLoad> partitions_;
  size_t copies_;
  std::vector<size_t> owners_;
  std::vector<NodeId> witnesses_;
  std::vector<Sums> sums_;  // by node
  double mean_busy_ = 0;
  double mean_full_ = 0;
};

}  // namespace torc::cluster
