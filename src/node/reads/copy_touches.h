#pragma once

// CopyTouches: tells leaders which of their keys were read at this shard's copies, since it is the leader
// that evicts; and tells copies which keys S3-FIFO has kept here, since they may lead next.
// A batch leaves when it is full, or kWaitUs after its first key. A lost one is not repeated.

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "node/shard/shard_state.h"

namespace torc::cluster {

class CopyTouches {
 public:
  static constexpr int64_t kWaitUs = 20'000;

  // `state` must outlive it.
  explicit CopyTouches(ShardState* state) : state_(state) {}

  // Call it before the read touches the copy's `entry`. Null: the read misses.
  void Add(DbIndex db, const KeyRef& key, const Entry* entry, MonoUs now);
  // Call it once a turn.
  void AddKept(MonoUs now);
  MonoUs due() const { return due_; }
  void Flush();

 private:
  void AddFor(uint16_t node, DbIndex db, const KeyRef& key, bool was_missed, MonoUs now);

  ShardState* state_;
  std::map<uint64_t, std::string> batches_;  // by the node's id
  MonoUs due_{INT64_MAX};
};

// Takes such a batch, at any shard of its node.
void TouchKeys(ShardState* state, std::string_view batch);

}  // namespace torc::cluster
