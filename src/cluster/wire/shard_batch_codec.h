#pragma once

// The encoding of Raft messages between two shards (FORMAT.md, section 6). A batch is written message
// by message as the replicas send, with the entries taken straight from their logs, and it is read
// into messages that are reused. So neither side allocates anything but the payloads of entries.

#include <cstddef>
#include <string_view>

#include "base/buffer.h"
#include "base/bytes.h"
#include "cluster/raft/replica_message.h"
#include "cluster/raft/replicated_log.h"

namespace torc::cluster {

// Appends the message to a batch. All messages of a batch have the same nodes and incarnations.
void AppendToShardBatch(const RaftMessage& message, Buffer* batch);
// The same for an append whose entries are the `count` after message.index in `log`.
void AppendToShardBatch(const RaftMessage& message, const ReplicatedLog& log, size_t count,
                        Buffer* batch);

class ShardBatchReader {
 public:
  // The bytes must outlive it.
  ShardBatchReader(NodeId from, NodeId to, std::string_view bytes);

  // Overwrites `message` with the next one. False at the end, or at a message that is malformed.
  bool Next(RaftMessage* message);
  bool ok() const { return reader_.ok(); }

 private:
  ByteReader reader_;
  Member from_;
  Member to_;
};

}  // namespace torc::cluster
