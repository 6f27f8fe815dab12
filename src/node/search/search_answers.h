#pragma once

// A node's answer to Step::Op::kSearch, a round of a query (node/coordinator/search_plans.cc). It is a
// job: each call works on it for a slice, and the client's node asks until it has the last piece.

#include <string>

#include "node/shard/shard_state.h"
#include "node/wire/call_message.h"
#include "node/wire/search_gathering.h"
#include "node/wire/search_wire.h"

namespace torc::cluster {

// With all shards: for those of the step's partitions that the node leads.
std::string AnswerSearchOfNode(ShardState* state, const Step& step);
// Within a lock on the partition.
std::string AnswerSearchOfPartition(const ShardState& state, PartitionId partition,
                                    const Step& step);

struct AskedPartitions {
  // By partition: the term in which this node leads it, if it is asked for; else 0.
  std::vector<uint64_t> terms{};
  PartitionSet readable{};            // those of them that no transaction has locked
  std::optional<PartitionId> only{};  // if the step is a partition's
};
// With the shards of the partitions borrowed.
AnswerPiece AnswerSearchRound(const Services& services, DbIndex db, Argv argv,
                              std::string_view request, AskedPartitions asked);

std::string ReplyOfCursor(const Services& services, const CursorRequest& request);
// Null unless this node has the very definition.
std::shared_ptr<const IndexSpec> SpecOfRequest(const Services& services, DbIndex db,
                                               const RoundRequest& request);
CallScope ScopeOfRequest(const Services& services, DbIndex db, const RoundRequest& request);

}  // namespace torc::cluster
