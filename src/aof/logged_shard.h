#pragma once

// LoggedShard: what the append-only log needs of the loop that serves a shard. Only Wake may be
// called from another thread.

#include "aof/shard_aof.h"

namespace torc {

class LoggedShard {
 public:
  virtual ~LoggedShard() = default;

  virtual ShardAof& log() = 0;
  virtual void Wake() = 0;
  // Replies that wait for the disk are looked at again.
  virtual void ReleaseHeld() = 0;
  // Clients whose replies wait for the disk are disconnected: it will never take what they wrote.
  virtual void DropHeld() = 0;
};

}  // namespace torc
