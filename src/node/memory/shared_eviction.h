#pragma once

// Eviction in a cluster. Most of a node's memory holds copies, which only their leaders may evict.
// If each node evicted its own keys when full, the first to fill up would evict all of its keys
// while the others go on writing. So a nearly full node tells the leader of each of its partitions,
// itself included, by how much their keys may grow or must shrink (memory_account.h). A shard obeys
// the lowest of these limits, and evicts as it writes.

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "cluster/ids.h"
#include "command/services.h"
#include "node/memory/node_limits.h"
#include "node/shared/shared_node_state.h"
#include "store/eviction.h"

namespace torc::cluster {

class ShardAvailable;

// Partitions that are evicted together: those of one leader on a node, or of one shard.
struct Holding {
  uint64_t bytes = 0;  // their weight (PoolLimits::WeightOf)
  uint64_t partition_count = 0;
};
// Returns by how much each holding may grow; negative: must shrink. A shortfall is taken from the
// holdings with the largest partitions, down to a common level. The others may grow towards it.
std::vector<int64_t> ShareOutRoom(std::span<const Holding> holdings, int64_t room_bytes);

// A shard's side of shared eviction.
class SharedEviction {
 public:
  // All must outlive it.
  SharedEviction(Eviction* eviction, const Keyspace* served, const Keyspace* copies,
                 ShardAvailable* available, SharedNodeState* shared_state)
      : eviction_(eviction),
        served_(served),
        copies_(copies),
        available_(available),
        shared_state_(shared_state) {}

  // That node has room for `room_bytes` more of this shard's keys. The limit expires unless
  // renewed.
  void Allow(NodeId node, int64_t room_bytes, MonoUs now);
  // The shard has started to serve partitions of this size; negative: it has stopped.
  void NoteServed(int64_t bytes);
  // Evicts a slice of what exceeds the limit. Returns true if more remains.
  bool Step(MonoUs now);
  // Publishes the sizes of the shard's partitions for the consensus thread.
  void Weigh(const Dataset& dataset, MonoUs now);

 private:
  void PassOnLimit();

  Eviction* eviction_;
  const Keyspace* served_;
  const Keyspace* copies_;
  ShardAvailable* available_;
  SharedNodeState* shared_state_;
  NodeLimits limits_;  // on the keys that are served
  size_t published_bytes_ = 0;
  size_t weighed_bytes_ = 0;
  size_t garbage_bytes_ = 0;
  MonoUs weigh_at_{INT64_MIN};
};

}  // namespace torc::cluster
