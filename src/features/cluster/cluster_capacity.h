#pragma once

// What a cluster can hold.

#include <cstddef>
#include <cstdint>

#include "command/cluster/cluster_interface.h"

namespace torc {

// Bytes of data, each key counted once, until this node has `node_bytes_max`: as much as the whole
// cluster can hold if others have memory in proportion to their weight. 0: there is no limit, or
// nothing is to be here.
uint64_t ClusterCapacity(const ClusterMap& cluster_map, size_t node_bytes_max);

}  // namespace torc
