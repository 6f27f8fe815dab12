#pragma once

// Eviction in a cluster. Most of a node's memory holds copies, which only their primaries may evict.
// If each node evicted its own keys when it is full, the one that is full first would evict all of
// them while the others go on writing. So a node that is nearly full asks those primaries for room,
// itself among them, whose partitions are the largest there.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>

#include "cluster/ids.h"
#include "node/node_board.h"
#include "store/eviction.h"

namespace torc::cluster {

// From so many hundredths of maxmemory on; the rest is for what is written until the others hear.
inline constexpr size_t kNearlyFullPercent = 97;

// The partitions on one node that have the same primary.
struct Holding {
  uint64_t bytes = 0;
  uint64_t partition_count = 0;
};
// Who evicts how much, so that `bytes` go in all and the largest partitions come down to one level.
std::map<NodeId, uint64_t> ShareOutEviction(const std::map<NodeId, Holding>& holdings,
                                            uint64_t bytes);

// A shard's part in it.
class SharedEviction {
 public:
  // All must outlive it.
  SharedEviction(Eviction* eviction, const Keyspace* served, const Keyspace* copies,
                 NodeBoard* board)
      : eviction_(eviction), served_(served), copies_(copies), board_(board) {}

  // What goes, goes on all nodes with a copy: the largest wish meets the others.
  void Owe(size_t bytes) { owed_bytes_ = std::max(owed_bytes_, bytes); }
  bool owes() const { return owed_bytes_ > 0; }
  // Evicts a slice of what is owed.
  void Step();
  // Now and then it shows the consensus thread how large the shard's partitions are.
  void Weigh(size_t shard_count, MonoUs now);

 private:
  Eviction* eviction_;
  const Keyspace* served_;
  const Keyspace* copies_;
  NodeBoard* board_;
  size_t owed_bytes_ = 0;
  MonoUs weigh_at_{INT64_MIN};
};

}  // namespace torc::cluster
