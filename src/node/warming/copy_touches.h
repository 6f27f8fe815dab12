#pragma once

// CopyTouches: tells leaders which of their keys were read at this shard's copies, since it is the leader
// that evicts; and tells copies which keys S3-FIFO has kept here, since they may lead next.
// A batch leaves when it is full, or kWaitUs after its first key. A lost one is not repeated.

#include <cstdint>
#include <map>

#include "node/calls/call_link.h"
#include "node/wire/typed_calls.h"

namespace torc::cluster {

class CopyTouches {
 public:
  static constexpr int64_t kWaitUs = 20'000;

  // `link` must outlive it. It serves the batches of other nodes, too.
  explicit CopyTouches(CallLink* link);

  // Call it before the read touches the copy's `entry`. Null: the read misses.
  void Add(DbIndex db, const KeyRef& key, const Entry* entry, MonoUs now);
  // Call it once a turn.
  void AddKept(MonoUs now);
  MonoUs due() const { return due_; }
  void Flush();

 private:
  void AddFor(uint16_t node, DbIndex db, const KeyRef& key, bool was_missed, MonoUs now);

  ShardState* state_;
  std::map<uint64_t, TouchedKeys> batches_;  // by the node's id
  MonoUs due_{INT64_MAX};
};

}  // namespace torc::cluster
