#include "node/replicas/vnode_writer.h"

#include "available/shard_routes.h"
#include "base/memory.h"

namespace torc::cluster {

size_t VnodeWriter::Append() {
  if (!has_work() || !port_.has_batches.exchange(false)) return 0;
  port_.batches.Take(&taken_);
  std::ranges::move(taken_, std::back_inserter(batches_));
  taken_.clear();
  size_t bytes = 0;
  for (; appended_count_ < batches_.size() && bytes < available::kTurnBytesGoal;
       ++appended_count_) {
    VnodeBatch& batch = batches_[appended_count_];
    bytes += batch.records.size();
    if (!batch.records.empty())
      batch.position = context_.AppendAvailable(std::exchange(batch.records, {}));
  }
  if (appended_count_ < batches_.size()) port_.has_batches = true;
  return bytes;
}

size_t VnodeWriter::Work(size_t caller) {
  if (batches_.empty() && !has_work() && (caller == shard_ || !context_.available->is_open()))
      [[likely]]
    return 0;
  const size_t bytes = Append();
  std::unique_lock lock(context_.log_mutex);
  const WriteAheadLog& log = *context_.log;
  const uint64_t written = log.written_position();
  const uint64_t safe =
      context_.options->durability == DurabilitySetting::kDisk ? log.synced_position() : written;
  context_.available->set_broken(log.state() != WriteAheadLog::State::kWriting);
  lock.unlock();

  streamed_bytes_ = 0;
  for (; sent_count_ < appended_count_ && batches_[sent_count_].position <= written; ++sent_count_)
    Send(batches_[sent_count_], false);
  for (; sent_count_ > 0 && batches_.front().position <= safe; --sent_count_, --appended_count_) {
    const VnodeBatch& batch = batches_.front();
    Send(batch, true);
    if (!batch.changes.empty()) context_.shared_state->changes.AddAvailable(batch.changes);
    port_.safe_snapshots.store(batch.mark.snapshots, std::memory_order_release);
    port_.safe_drop_before.store(batch.mark.drop_before, std::memory_order_release);
    // The shard's own thread looks at it next.
    if (port_.safe_batch.exchange(batch.mark.batch) != batch.mark.batch && caller != shard_)
      context_.available->Notify(shard_);
    batches_.pop_front();
  }
  return bytes;
}

// What clients wait for goes from shard to shard. The rest takes the bus, where it cannot delay Raft.
void VnodeWriter::Send(const VnodeBatch& batch, bool receipts) {
  for (const available::Frame& frame : batch.frames) {
    if (frame.is_receipt != receipts) continue;
    const std::optional<size_t> shard = LikelyReceiverOf(frame, shard_);
    if (shard && streamed_bytes_ + frame.payload.size() <= available::kMessageBytesGoal &&
        outbox_.SendIfNear(frame.to, *shard, streamed_.assign(kStreamMark).append(frame.payload))) {
      streamed_bytes_ += frame.payload.size();
      continue;
    }
    const Unmetered unmetered;  // the node's thread frees the copy
    if (context_.available->to_bus().Put(frame)) context_.host->Wake();
  }
}

}  // namespace torc::cluster
