#pragma once

// The answers to Step::Op::kSearch, a round of a query (node/coordinator/search_plans.cc).

#include <string>

#include "node/shard/shard_state.h"
#include "node/wire/call_message.h"

namespace torc::cluster {

// With all shards: for those of the step's partitions that the node leads.
std::string AnswerSearchOfNode(ShardState* state, const Step& step);
// Within a lock on the partition.
std::string AnswerSearchOfPartition(const ShardState& state, PartitionId partition,
                                    const Step& step);

}  // namespace torc::cluster
