// With a disk tier, a leader tells the other copies a sample of the keys that its clients read. They
// keep those in memory, so that a failover begins warm.
#pragma once

#include <cstdint>

#include "node/calls/call_link.h"

namespace torc::cluster {

inline constexpr int64_t kWarmCopiesUs = 100'000;

// Tells the other copies which keys clients have read. Call it every kWarmCopiesUs.
void TellReadKeys(ShardState* state);
// From now on the shard's copies follow what their leaders tell.
void ServeWarmKeys(CallLink* link);

}  // namespace torc::cluster
