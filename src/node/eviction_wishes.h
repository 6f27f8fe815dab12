#pragma once

// The consensus thread's part in a cluster's eviction (shared_eviction.h).

#include <cstdint>
#include <map>
#include <span>
#include <vector>

#include "cluster/group_table.h"
#include "node/group_desk.h"
#include "node/node_board.h"

namespace torc::cluster {

// Ten times a second: how many bytes this node wants each primary to evict.
std::map<NodeId, uint64_t> WantedEvictions(const GroupTable& groups, const NodeBoard& board,
                                           const LiveSettings& settings);
// Passes such a wish on to the shards, in proportion to what each serves.
void DealEviction(uint64_t bytes, std::span<const GroupDesk> desks, const NodeBoard& board,
                  std::span<std::vector<ToShard>> letters);

}  // namespace torc::cluster
