#pragma once

// Before a node with data opens its bus, it asks the others under a random id whether it may join.
// A cloned machine, whose files NodeFolder cannot tell from the original's, would otherwise vote in
// the original's name, and the disk of another cluster would announce leaders that do not exist. A
// node that does not answer within half a second does not object, or no cluster could start after a
// power cut. The answer also brings the cluster's users and functions before the first client
// comes, so a node without data asks too.

#include <span>

#include "bus/bus.h"
#include "cluster/topology/topology_state.h"
#include "torc/status.h"

namespace torc::cluster {

struct PreJoinQuery {
  FrameIdentity identity;  // with a random `self`; without a cluster id if there is no data
  const TlsContext* tls = nullptr;          // null: none
  NodeId node;                              // the node that is about to start
  const TopologyState* topology = nullptr;  // as its disk has it
  std::span<const NodeAddress> seeds;
};

// Blocks. The topology as another node has it; not founded if nobody answered. The message of an error is
// for the operator.
StatusOr<TopologyState> PreJoinCheck(const PreJoinQuery& query);

}  // namespace torc::cluster
