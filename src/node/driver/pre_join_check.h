#pragma once

// Before a node with data opens its bus it asks, under a name of no meaning, whether it may: a clone of a
// node's machine, whose files NodeFolder cannot tell from the first ones, would vote in its name, and the disk of another cluster would
// tell everybody of primaries that do not exist. Who does not answer within half a second is no
// objection, or no cluster could start after a power cut. The answer also brings the cluster's users and
// functions before the first client comes: for these a node without data asks as well.

#include <span>

#include "bus/bus.h"
#include "cluster/topology/topology_state.h"
#include "torc/status.h"

namespace torc::cluster {

struct PreJoinQuery {
  FrameIdentity identity;  // with a random `self`; without a cluster id if there is no data
  const TlsContext* tls = nullptr;          // null: none
  NodeId node;                              // that is about to start
  const TopologyState* topology = nullptr;  // as its disk has it
  std::span<const NodeAddress> seeds;
};

// Blocks. The topology as another node has it; not founded if nobody answered. The message of an error is
// for the operator.
StatusOr<TopologyState> PreJoinCheck(const PreJoinQuery& query);

}  // namespace torc::cluster
