#pragma once

// CallStreams: carries a shard's short calls on its own streams, so that they cross no
// thread and share a system call with Raft's frames. A turn's messages for one shard are one frame.
// Whatever could delay Raft is left to the node's bus (driver/call_post.h).

#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "node/replicas/shard_outbox.h"
#include "node/shared/shard_link.h"

namespace torc::cluster {

class CallStreams {
 public:
  // Begins each frame. No batch of Raft messages begins so.
  static constexpr std::string_view kStreamMark = "transactions:\xff\xff\xff\xff";
  static constexpr size_t kFrameBytesMax = size_t{256} << 10;

  // `outbox` must outlive it.
  explicit CallStreams(ShardOutbox* outbox) : outbox_(outbox) {}

  // Takes a kCall message. Returns false if it has to go by the bus.
  bool Add(const ToConsensus& message, MonoUs now);
  // Gives the frames to the outbox.
  void Flush();
  void ReleaseRoom(MonoUs now);

  // Appends the messages of a frame that begins with kStreamMark.
  static void Receive(NodeId from, std::string_view frame, std::vector<ToShard>* out);

 private:
  ShardOutbox* outbox_;
  std::map<std::pair<NodeId, size_t>, std::string> frames_;  // by node and shard
  // After a message has taken the bus, later ones follow it for a while, so that few overtake it.
  std::map<NodeId, MonoUs> by_bus_until_;
};

}  // namespace torc::cluster
