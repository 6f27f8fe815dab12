#include "cluster/placement/placement_moves.h"

#include <algorithm>

namespace torc::cluster {
namespace {

// A node whose zone is unknown (it has left the cluster) counts as being in a zone of its own.
bool SameZone(const ZoneOfNode& zones, NodeId a, NodeId b) {
  const auto x = zones.find(a);
  const auto y = zones.find(b);
  return x != zones.end() && y != zones.end() && x->second == y->second;
}

int OthersInZone(std::span<const NodeId> voters, NodeId node, const ZoneOfNode& zones) {
  return static_cast<int>(std::count_if(voters.begin(), voters.end(), [&](NodeId other) {
    return other != node && SameZone(zones, node, other);
  }));
}

// Returns the node to add next: of the desired nodes that are not voters yet, the one with fewest
// voters in its zone. The desired primary wins a tie.
NodeId Newcomer(std::span<const NodeId> voters, std::span<const NodeId> desired,
                const ZoneOfNode& zones) {
  NodeId best;
  int best_others = 0;
  for (const NodeId node : desired) {
    if (Contains(voters, node)) continue;
    const int others = OthersInZone(voters, node, zones);
    if (best != NodeId() && others >= best_others) continue;
    best = node;
    best_others = others;
  }
  return best;
}

// Returns the voter to remove next: the unwanted one in the most crowded zone. On a tie it avoids
// the primary.
NodeId Leaver(std::span<const NodeId> voters, NodeId primary, std::span<const NodeId> desired,
              const ZoneOfNode& zones) {
  NodeId best;
  std::pair<int, bool> best_rank;
  for (const NodeId node : voters) {
    if (Contains(desired, node)) continue;
    const std::pair<int, bool> rank(OthersInZone(voters, node, zones), node != primary);
    if (best != NodeId() && rank <= best_rank) continue;
    best = node;
    best_rank = rank;
  }
  return best;
}

}  // namespace

std::optional<PlacementStep> NextStep(std::span<const NodeId> voters, NodeId primary,
                                      std::span<const NodeId> desired, const ZoneOfNode& zones) {
  if (primary == NodeId()) return std::nullopt;
  const NodeId newcomer = Newcomer(voters, desired, zones);
  const NodeId leaver = Leaver(voters, primary, desired, zones);
  // One change at a time: a group that has grown by one shrinks before it grows again.
  const bool has_room = voters.size() <= desired.size() || leaver == NodeId();
  if (newcomer != NodeId() && has_room) return PlacementStep{StepKind::kAddVoter, newcomer};
  if (leaver != NodeId()) {
    if (leaver != primary) return PlacementStep{StepKind::kRemoveVoter, leaver};
    // The primary transfers leadership before it leaves: to the desired primary if that is a voter,
    // else to any voter that stays.
    for (const NodeId transfer_target : desired) {
      if (Contains(voters, transfer_target))
        return PlacementStep{StepKind::kTransferPrimary, transfer_target};
    }
    // None of the desired nodes is a voter yet.
    return PlacementStep{StepKind::kAddVoter, newcomer};
  }
  if (primary != desired[0]) return PlacementStep{StepKind::kTransferPrimary, desired[0]};
  return std::nullopt;
}

}  // namespace torc::cluster
