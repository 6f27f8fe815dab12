#pragma once

// Eviction in a cluster. Most of a node's memory holds copies, which only their primaries may evict.
// If each node evicted its own keys when it is full, the one that is full first would evict all of
// them while the others go on writing. So a node that is nearly full tells each of its primaries,
// itself among them, by how much their keys may grow or must shrink (memory_account.h). A shard
// keeps to the lowest of these limits, and evicts as it writes.

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "cluster/ids.h"
#include "node/shared_node_state.h"
#include "store/eviction.h"

namespace torc::cluster {

// Partitions that are evicted together: those of one primary on a node, or of one shard.
struct Holding {
  uint64_t bytes = 0;
  uint64_t partition_count = 0;
};
// By how much each holding may grow; negative: it must shrink. What is missing comes from those with
// the largest partitions, down to one level. The others may grow towards it.
std::vector<int64_t> ShareOutRoom(std::span<const Holding> holdings, int64_t room_bytes);

// A shard's part in it.
class SharedEviction {
 public:
  // All must outlive it.
  SharedEviction(Eviction* eviction, const Keyspace* served, const Keyspace* copies,
                 SharedNodeState* shared_state)
      : eviction_(eviction), served_(served), copies_(copies), shared_state_(shared_state) {}

  // That node has room for so many more bytes of this shard's keys. Its word lapses unless repeated.
  void Allow(NodeId node, int64_t room_bytes, MonoUs now);
  // Partitions with so many bytes are served from now on; negative: no more.
  void NoteServed(int64_t bytes);
  // A slice of what is above the limit; true if there is more.
  bool Step(MonoUs now);
  // Shows the consensus thread how large the shard's partitions are.
  void Weigh(size_t shard_count, MonoUs now);

 private:
  struct Limit {
    NodeId node;
    int64_t bytes = 0;  // of the keys that are served
    MonoUs until;
  };
  void PassOnLimit();

  Eviction* eviction_;
  const Keyspace* served_;
  const Keyspace* copies_;
  SharedNodeState* shared_state_;
  std::vector<Limit> limits_;
  size_t published_bytes_ = 0;
  size_t weighed_bytes_ = 0;
  size_t garbage_bytes_ = 0;
  MonoUs weigh_at_{INT64_MIN};
};

}  // namespace torc::cluster
