#pragma once

// What follows from the measured round trips to other nodes (gossip/round_trips.h). Where all are
// near, nothing does.

#include "cluster/cluster_view.h"

namespace torc::cluster {

// Returns `near` with longer timeouts. Readers never lead, so their distance delays no failover.
ReplicaOptions AtDistance(ReplicaOptions near, const ClusterView& view, const Gossip& gossip);

// By how much a coalesced heartbeat to that node extends the usual lease.
int64_t LeaseExtensionUs(NodeId node, const Gossip& gossip);

// Whether every other zone is so far from this node that it should leave the lead to them.
// `was_remote`: the last result, for hysteresis.
bool IsRemote(const ClusterView& view, const Gossip& gossip, bool was_remote);

}  // namespace torc::cluster
