#include "node/replicas/shard_outbox.h"

#include <algorithm>
#include <utility>

#include "cluster/raft/group_table.h"
#include "cluster/wire/shard_batch_codec.h"

namespace torc::cluster {

void ShardOutbox::SetPeers(std::span<const StreamPeer> peers) {
  std::vector<Peer> former = std::exchange(peers_, {});
  for (const StreamPeer& listed : peers) {
    const auto kept = std::ranges::find(former, listed.node, &Peer::node);
    if (kept != former.end() && kept->link == listed.link) {
      kept->moved = listed.moved;
      kept->is_near = listed.tuning.distance_us == 0;
      peers_.push_back(std::move(*kept));
      continue;
    }
    Peer& peer = peers_.emplace_back(Peer{listed.node, listed.link});
    peer.moved = listed.moved;
    peer.is_near = listed.tuning.distance_us == 0;
    for (size_t shard = 0; shard < listed.shard_count; ++shard)
      peer.batches.push_back({listed.node, shard});
  }
  for (Peer& gone : former) {
    for (Batch& batch : gone.batches) {
      std::erase(open_, &batch);
      std::erase_if(full_, [&](const Batch& full) { return full.node == gone.node; });
    }
  }
  std::ranges::sort(peers_, {}, &Peer::node);
}

ShardOutbox::Batch* ShardOutbox::BatchFor(const RaftMessage& message) {
  const auto peer = std::ranges::lower_bound(peers_, message.to.node, {}, &Peer::node);
  if (peer == peers_.end() || peer->node != message.to.node) return nullptr;
  Batch& batch = peer->batches[ShardAfterMoves(PartitionOfGroup(message.group),
                                               peer->batches.size(), peer->moved)];
  if (batch.bytes.empty()) {
    if (!streams_->Reach(batch.node, batch.shard)) return nullptr;
    open_.push_back(&batch);
  } else if (batch.bytes.size() >= kBatchBytesMax || batch.incarnation != message.to.incarnation) {
    full_.push_back({.node = batch.node, .shard = batch.shard, .bytes = std::move(batch.bytes)});
  }
  batch.incarnation = message.to.incarnation;
  if (message.kind != RaftMessage::Kind::kCommit) batch.due_at = MonoUs(INT64_MIN);
  return &batch;
}

bool ShardOutbox::Add(const RaftMessage& message) {
  Batch* const batch = BatchFor(message);
  if (batch != nullptr) AppendToShardBatch(message, &batch->bytes);
  return batch != nullptr;
}

bool ShardOutbox::AddAppend(const RaftMessage& append, const ReplicatedLog& log, size_t count) {
  Batch* const batch = BatchFor(append);
  if (batch != nullptr) AppendToShardBatch(append, log, count, &batch->bytes);
  return batch != nullptr;
}

std::optional<size_t> ShardOutbox::ReachNear(NodeId node, size_t shard) {
  const auto peer = std::ranges::lower_bound(peers_, node, {}, &Peer::node);
  if (peer == peers_.end() || peer->node != node || !peer->is_near) return std::nullopt;
  shard %= peer->batches.size();
  return streams_->Reach(node, shard) ? std::optional(shard) : std::nullopt;
}

bool ShardOutbox::SendIfNear(NodeId node, size_t shard, std::string_view payload) {
  const std::optional<size_t> reached = ReachNear(node, shard);
  if (reached.has_value()) streams_->Send(node, *reached, payload);
  return reached.has_value();
}

void ShardOutbox::Flush(MonoUs now) {
  for (const Batch& batch : full_) streams_->Send(batch.node, batch.shard, batch.bytes.view());
  full_.clear();
  std::erase_if(open_, [&](Batch* batch) {
    batch->due_at = std::min(batch->due_at, now + kNoticeWaitUs);
    if (now < batch->due_at) return false;
    streams_->Send(batch->node, batch->shard, batch->bytes.view());
    batch->bytes.Clear();
    batch->due_at = MonoUs(INT64_MAX);
    return true;
  });
}

void ShardOutbox::ReleaseRoom() {
  for (Peer& peer : peers_) {
    for (Batch& batch : peer.batches) {
      if (batch.bytes.empty()) batch.bytes.Release();
    }
  }
}

}  // namespace torc::cluster
