// With a disk tier, a leader tells the other copies a sample of the keys that its clients read. They
// keep those in memory, so that a failover begins warm.
#pragma once

#include <cstdint>

#include "node/shard/shard_state.h"
#include "node/wire/txn_message.h"

namespace torc::cluster {

inline constexpr int64_t kWarmCopiesUs = 100'000;

// At that interval.
void TellReadKeys(ShardState* state);
// For a kReadKeys, on the shard of its partition.
void WarmReadKeys(const ShardState& state, const TxnMessage& message);

}  // namespace torc::cluster
