#pragma once

// ShardOutbox: the Raft messages of one shard's groups, encoded into one batch for each shard of
// another node. Appends, acknowledgements and commit notices share it. Nothing leaves before Flush,
// so a turn's writes are done first.

#include <cstddef>
#include <optional>
#include <span>
#include <vector>

#include "base/buffer.h"
#include "bus/shard_streams.h"
#include "cluster/raft/replica_output.h"

namespace torc::cluster {

class ShardOutbox final : public MessageSink {
 public:
  // Nobody waits for a commit notice, so it waits this long for a frame to ride with.
  static constexpr int64_t kNoticeWaitUs = 5'000;

  // `streams` must outlive it.
  explicit ShardOutbox(ShardStreams* streams) : streams_(streams) {}

  // Drops what waits for nodes that are not listed with the same link as before.
  void SetPeers(std::span<const StreamPeer> peers);
  // These refuse a message whose receiver has no stream from here.
  bool Add(const RaftMessage& message) override;
  bool AddAppend(const RaftMessage& append, const ReplicatedLog& log, size_t count) override;
  // Returns `shard` modulo the node's number of shards, if the node is near and that shard is connected.
  std::optional<size_t> ReachNear(NodeId node, size_t shard);
  // For a frame of another kind. False if ReachNear fails.
  bool SendIfNear(NodeId node, size_t shard, std::string_view payload);
  // Gives the batches to the streams.
  void Flush(MonoUs now);
  void ReleaseRoom();

 private:
  struct Batch {
    NodeId node;
    size_t shard = 0;
    Incarnation incarnation{};  // of the receivers
    MonoUs due_at{INT64_MAX};   // INT64_MIN: at once; INT64_MAX: not set yet
    Buffer bytes{};
  };
  struct Peer {
    NodeId node;
    uint64_t link = 0;
    std::vector<Batch> batches{};  // by its shards
    MovedPartitions moved{};
    bool is_near = false;
  };
  // Null if there is no stream for the message.
  Batch* BatchFor(const RaftMessage& message);

  ShardStreams* streams_;
  std::vector<Peer> peers_;   // ascending by node
  std::vector<Batch*> open_;  // those that are not empty
  std::vector<Batch> full_;   // each precedes the open one for its receiver
};

}  // namespace torc::cluster
