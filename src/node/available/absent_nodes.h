#pragma once

// A node that was declared dead may come back with its disk, and with available keys that were deleted
// meanwhile. So the topology keeps a record of it, and no deletion is forgotten until it is back, or
// a time of grace is over. Then it is given up: if it comes after all, nobody listens to it before it
// has dropped what it had.
//
// Pure. On the consensus thread.

#include <cstdint>
#include <optional>
#include <set>
#include <vector>

#include "cluster/topology/topology_state.h"

namespace torc::cluster {

struct Absences {
  std::vector<TopologyCommand> proposals{};
  bool keeps_deletions = false;
  std::set<NodeId> given_up{};
  // If this node is one of them: when it was declared dead, and the proposal for when it has dropped.
  struct Return {
    UnixMs dead_since;
    TopologyCommand proposal;
  };
  std::optional<Return> own{};
};

Absences LookAtAbsences(const TopologyState& topology, NodeId self, UnixMs now, int64_t grace_ms);

}  // namespace torc::cluster
