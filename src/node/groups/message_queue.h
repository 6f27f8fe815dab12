#pragma once

// MessageQueue: the replicas' messages that a shard has taken from its mailbox and not yet handled, and how
// long it works on them at a time.

#include <cstdint>
#include <span>
#include <utility>
#include <vector>

#include "node/shard/shard_state.h"

namespace torc::cluster {

class MessageQueue {
 public:
  // `state` must outlive it.
  explicit MessageQueue(ShardState* state) : state_(state) {}

  // Takes what is in the mailbox, if it is empty.
  void Refill();
  bool empty() const { return handled_ == messages_.size(); }
  const ToShard& front() const { return messages_[handled_]; }
  // The result is valid until the next Refill.
  ToShard& Pop();
  // Tells the consensus thread that the popped messages take no more memory.
  void NoteHandled() {
    state_->parts.port->to_shard.taken_bytes += std::exchange(popped_bytes_, 0);
  }
  bool HasAnyAbout(PartitionId partition) const {
    return IsAnyAbout<ToShard>(std::span(messages_).subspan(handled_), partition);
  }
  void ReleaseRoom();

  struct Slice {
    MonoUs began;
    MonoUs end;
  };
  Slice BeginSlice();
  // Whether the slice ends after a message of this kind.
  bool IsOver(Slice slice, ToShard::Kind kind) const;
  void EndSlice(Slice slice);

 private:
  int64_t SliceUs();

  ShardState* state_;
  std::vector<ToShard> messages_;
  size_t handled_ = 0;
  uint64_t popped_bytes_ = 0;  // since NoteHandled
  int64_t cut_at_cpu_us_ = 0;  // thread CPU time; 0: no long backlog of messages
  uint16_t slow_turns_ = 0;    // a bit per recent turn with a backlog; 1: slow
};

}  // namespace torc::cluster
