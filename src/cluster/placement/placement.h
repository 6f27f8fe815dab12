#pragma once

// Placement: which nodes own which partition, as an explicit table computed from the nodes, a
// policy and the previous table. The ring proposes owners (ring.h), fair shares and load caps
// balance them (placement_shares.h, placement_copies.h, placement_primaries.h). The same inputs
// give the same table on every machine; the topology log records the result.
//
// Invariants of a table, whatever the inputs:
//   - a partition has min(copies, nodes of weight > 0) distinct owners; the first is its primary;
//   - no zone has more copies of a partition than necessary: one, if there are at least as many
//     zones as copies;
//   - a node's copies stay within LoadMax of its fair share, and so do its primaries;
//   - adjacent partitions share owners where balance allows, so tables have few runs (slot ranges).
// Given a previous table, owners stay wherever they can, and no table that keeps these rules would
// move fewer copies (placement_detours.h). So runs multiply as nodes come and go, since merging
// them would mean moving data. CLUSTER SLOTS with masters only stays below 150 KB at 200 nodes.
// With replicas listed it stays below 256 KB for 1024 partitions; a cluster of 16384 partitions
// that grew node by node exceeds that beyond 75 nodes (390 KB at 200).

#include <algorithm>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "base/ids.h"
#include "torc/status.h"

namespace torc::cluster {

// A zone as the operator defines it (rack, availability zone). The owner of the node list assigns
// the numbers.
using ZoneId = StrongId<struct ZoneIdTag, uint32_t>;

struct PlacementNode {
  NodeId id;
  ZoneId zone;
  uint32_t weight = 1;        // 0: owns nothing
  uint8_t lead_priority = 0;  // see placement_sites.h
  bool operator==(const PlacementNode&) const = default;
};

inline bool Contains(std::span<const NodeId> nodes, NodeId id) {
  return std::find(nodes.begin(), nodes.end(), id) != nodes.end();
}

struct PlacementPolicy {
  int partition_count = 1024;
  int copies = 3;
  uint64_t salt = 0;  // drawn when the data set is created: two clusters get different rings
  bool operator==(const PlacementPolicy&) const = default;
};

inline constexpr int kCopiesMax = 16;
inline constexpr int kPlacementNodesMax = 4096;

class PlacementTable {
 public:
  PlacementTable() = default;
  // `owners` holds the owners of partition 0, then those of 1, …, `copies` of each.
  PlacementTable(int partition_count, int copies, std::vector<NodeId> owners);

  int partition_count() const { return partition_count_; }
  // The number of owners per partition; less than the policy's `copies` if there are fewer nodes.
  int copies() const { return copies_; }
  // The first is the primary, the others follow in the ring's order.
  std::span<const NodeId> owners(PartitionId partition) const {
    return {owners_.data() + static_cast<size_t>(partition.value()) * static_cast<size_t>(copies_),
            static_cast<size_t>(copies_)};
  }
  NodeId primary(PartitionId partition) const { return owners(partition)[0]; }

  // The witness of each partition: a voter that has no data (placement_witnesses.h). Indexed by
  // partition; empty if there are no witnesses.
  const std::vector<NodeId>& witnesses() const { return witnesses_; }
  void set_witnesses(std::vector<NodeId> witnesses) { witnesses_ = std::move(witnesses); }
  std::optional<NodeId> witness(PartitionId partition) const {
    return witnesses_.empty() ? std::nullopt : std::optional(witnesses_[partition.value()]);
  }

  bool operator==(const PlacementTable&) const = default;

 private:
  int partition_count_ = 0;
  int copies_ = 0;
  std::vector<NodeId> owners_;
  std::vector<NodeId> witnesses_;
};

// Returns the table for `nodes` that moves the least data from `previous`, which is null for the
// first table and otherwise must have the policy's partition count. Fails on an invalid policy, on
// duplicate ids, and if no node has a weight above 0.
StatusOr<PlacementTable> PlanPlacement(const PlacementPolicy& policy,
                                       std::span<const PlacementNode> nodes,
                                       const PlacementTable* previous);

}  // namespace torc::cluster
