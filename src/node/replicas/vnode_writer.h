#pragma once

// VnodeWriter: carries out a vnode's batches (node/available/vnode.h), in this order: the log gets the
// records, frames leave, and once the records are as durable as configured, receipts leave and the
// vnode may let replies go. So nothing is acknowledged, or told to another node, that a kill would make
// this one forget. Under the shard's DriverLock.

#include <deque>
#include <string_view>
#include <vector>

#include "node/driver/driver_context.h"
#include "node/replicas/shard_outbox.h"

namespace torc::cluster {

class VnodeWriter {
 public:
  // What a frame on a stream between shards begins with. No batch of Raft messages does.
  static constexpr std::string_view kStreamMark = "available keys:\xff\xff";

  // Both must outlive it.
  VnodeWriter(DriverContext* context, ShardOutbox* outbox, size_t shard)
      : context_(*context),
        outbox_(*outbox),
        shard_(shard),
        port_(context->available->port(shard)) {}

  // Any thread.
  bool has_work() const { return port_.has_batches; }
  // Returns the bytes that it has appended. `caller`: as for AvailableNode::Notify.
  size_t Work(size_t caller);

 private:
  size_t Append();
  void Send(const VnodeBatch& batch, bool receipts);

  DriverContext& context_;
  ShardOutbox& outbox_;
  const size_t shard_;
  VnodePort& port_;
  std::vector<VnodeBatch> taken_;  // scratch space
  std::string streamed_;           // likewise
  std::deque<VnodeBatch> batches_;
  size_t appended_count_ = 0;  // of the first batches
  size_t sent_count_ = 0;      // likewise
  size_t streamed_bytes_ = 0;  // in this turn
};

}  // namespace torc::cluster
