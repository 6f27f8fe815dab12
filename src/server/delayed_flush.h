#pragma once

// DelayedFlush: runs a flush_all of memcached's when its time has come (store/flush_key.h). Whichever
// server is the primary of that key does so, as a client of its own: FLUSHDB under a WATCH of the key.

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "engine/shard.h"
#include "http/shard_client.h"

namespace torc {

class DelayedFlush {
 public:
  // `loop` must outlive it. The client that `connect` serves has all permissions.
  DelayedFlush(EventLoop* loop, ShardClient::Connect connect)
      : loop_(loop), connect_(std::move(connect)) {}

  // On each shard's thread, at least once a second. A flush that has failed is tried again.
  void Look(Shard& shard);

 private:
  // These run on the thread of the loop. `due` is the key's value.
  void Begin(const std::string& due);
  void Flush(const std::string& due);
  void End(const std::string& due, const std::vector<Reply>& replies);

  EventLoop* loop_;
  ShardClient::Connect connect_;
  std::unique_ptr<ShardClient> client_;  // null between attempts
  std::string failed_due_;               // the log says once why a flush fails
};

}  // namespace torc
