#pragma once

// Moves a partition from its current owners to its desired owners, one safe step at a time.
//
// The desired table is only a goal; a partition's actual voters are recorded in its group's log. So
// no plan is stored here: each step is computed afresh from the current and the desired state, and
// whatever happened in between (a failover, a newer goal, a failed step) is simply the next input.
//
// A step adds a voter (which first catches up as a learner), transfers leadership, or removes a
// voter. Adding comes before removing, so there are never fewer copies than before. A node whose
// zone has no voter yet is added first. Two voters share a zone only when a node replaces a voter
// of its own zone, and that voter is then the next to leave.

#include <optional>
#include <span>
#include <unordered_map>
#include <vector>

#include "cluster/placement/placement.h"

namespace torc::cluster {

enum class StepKind : uint8_t { kAddVoter, kTransferPrimary, kRemoveVoter };

struct PlacementStep {
  StepKind kind = StepKind::kAddVoter;
  NodeId node;  // the node that is added, becomes primary, or leaves
  bool operator==(const PlacementStep&) const = default;
};

using ZoneOfNode = std::unordered_map<NodeId, ZoneId>;

// Returns the next step for one partition, or nullopt if `voters` and `primary` match `desired`.
// `desired` is not empty, and begins with the desired primary. Also returns nullopt if `primary` is
// 0 (unknown): no step is safe until after a failover. O(owners^2).
std::optional<PlacementStep> NextStep(std::span<const NodeId> voters, NodeId primary,
                                      std::span<const NodeId> desired, const ZoneOfNode& zones);

}  // namespace torc::cluster
