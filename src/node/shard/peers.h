#pragma once

// Peers: a part of a shard, and its counterparts in the other shards of the process. Use another shard's
// part only while that shard is borrowed, or to hand it work by Router::Notify.

#include <cstddef>
#include <utility>
#include <vector>

#include "node/shard/shard_state.h"

namespace torc::cluster {

template <typename Part>
class Peers {
 public:
  // `state` must outlive it.
  Peers(const ShardState* state, Part* own) : state_(state), parts_{own} {}
  // Sets the parts of all shards, by index. Call it before any shard's first turn.
  void Join(std::vector<Part*> parts) { parts_ = std::move(parts); }

  // The part of the shard that has the partition.
  Part& Of(PartitionId partition) const { return *parts_[state_->Of(partition).index()]; }
  Part& operator[](size_t shard) const { return *parts_[shard]; }
  Part& first() const { return *parts_.front(); }
  auto begin() const { return parts_.begin(); }
  auto end() const { return parts_.end(); }

 private:
  const ShardState* state_;
  std::vector<Part*> parts_;
};

}  // namespace torc::cluster
