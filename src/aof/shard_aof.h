#pragma once

// ShardAof: a shard's side of the append-only log: gathers its effects, hands each turn's over, and
// says how far the log must come before a reply may leave, and how far it has. Costs a branch per
// turn while there is no log.

#include <cstdint>

#include "aof/aof_thread.h"
#include "persist/aof_encoder.h"
#include "replication/shard_stream.h"
#include "store/effects.h"

namespace torc {

class ShardAof {
 public:
  // The feed must outlive this. `shard`: its index. `stream`: gets what replicas are to hear at the
  // same moments; null: there are none.
  ShardAof(EffectFeed* feed, size_t shard, ShardStream* stream = nullptr)
      : feed_(feed), shard_(shard), stream_(stream) {}

  // From now on effects go to this thread, until Detach. Not within a unit.
  void Attach(AofThread* thread);
  void Detach();
  bool attached() const { return thread_ != nullptr; }

  // At the beginning of a turn. True if replies that were held may leave now.
  bool BeginTurn(UnixMs now);
  // The same is to be asked at once: replies may leave that are waited for since it began.
  bool HasNews() const { return awaits_release_ && base_ + thread_->reached() > released_; }
  // Hands over what the turn has changed so far.
  void HandOver() {
    if (stream_ != nullptr) stream_->HandOver();
    if (thread_ == nullptr) return;
    if (!channel_->open()->empty()) HandOverBatch();
  }
  // Replies that wait for a position up to this one may leave.
  uint64_t reached() const { return reached_; }
  // What replies that tell of the data set as it is now wait for. 0 if nothing does.
  uint64_t awaited() {
    if (!holds_) return 0;
    const uint64_t position = channel_->open()->empty() ? seen_ : appended();
    if (position > reached_) reached_ = base_ + thread_->reached();
    return position <= reached_ ? 0 : position;
  }
  // This shard's clients may see from now on what others have changed until now: they had its data,
  // or it has heard of them.
  void SeeOthers() { seen_ = appended(); }
  // Replies are held: the loop wants to be woken for them.
  void AwaitRelease() {
    if (thread_ == nullptr) return;
    thread_->AwaitProgress(shard_);
    awaits_release_ = true;
  }
  // Position, in batches of all shards, of all that has changed so far, and how much of it is
  // durable.
  uint64_t appended() {
    if (thread_ == nullptr) return base_;
    return base_ + thread_->handed() + (channel_->open()->empty() ? 0 : 1);
  }
  uint64_t durable() const { return thread_ == nullptr ? base_ : base_ + thread_->durable(); }

 private:
  void HandOverBatch();

  EffectFeed* feed_;
  const size_t shard_;
  ShardStream* const stream_;
  AofThread* thread_ = nullptr;
  AofChannel* channel_ = nullptr;  // of the thread
  AofEncoder encoder_;
  uint64_t base_ = 0;      // batches of the threads before this one
  uint64_t reached_ = 0;   // as far as is known here
  uint64_t released_ = 0;  // of this, replies that were held know
  uint64_t seen_ = 0;      // what this shard's clients may have seen ends here
  bool holds_ = false;     // replies wait for the log
  bool awaits_release_ = false;
};

}  // namespace torc
