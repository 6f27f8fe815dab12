#include "node/groups/message_queue.h"

#include <algorithm>
#include <bit>

#include "base/prefetch.h"
#include "host/scheduling.h"

namespace torc::cluster {
namespace {

// The length of one slice of message handling: normally, and at most while the backlog grows.
constexpr int64_t kMessagesUs = 200;
constexpr int64_t kMessagesBehindUs = 1'000'000;
// What the rest of a turn usually takes, unless a client's command is slow.
constexpr int64_t kUsualTurnUs = 1'500;
constexpr size_t kMessagesPerLook = 16;
constexpr size_t kMessagesAhead = 8;
constexpr size_t kBacklogMessages = 5'000;

}  // namespace

void MessageQueue::Refill() {
  if (!empty()) return;
  messages_.clear();
  handled_ = 0;
  state_->parts.port->to_shard.Take(&messages_);
}

ToShard& MessageQueue::Pop() {
  if (handled_ + kMessagesAhead < messages_.size()) {
    const ToShard& ahead = messages_[handled_ + kMessagesAhead];
    PrefetchBytes(&state_->groups[ahead.partition], sizeof(LocalGroup));
    ahead.unit.Prefetch();
  }
  popped_bytes_ += BacklogBytesOf(front());
  return messages_[handled_++];
}

void MessageQueue::ReleaseRoom() {
  cluster::ReleaseRoom(&messages_);
  state_->parts.port->to_shard.ReleaseRoom();
}

// Clients are served between slices. If they take long, the next slice is longer too, so that the
// copies keep up. Neither time lost to other threads nor a single slow turn lengthens it.
int64_t MessageQueue::SliceUs() {
  constexpr int kSlowTurnsMin = 4;
  if (cut_at_cpu_us_ == 0) return kMessagesUs;
  const int64_t others_us = ThreadCpuUs() - cut_at_cpu_us_;
  const bool was_slow = others_us > kUsualTurnUs;
  slow_turns_ = static_cast<uint16_t>(slow_turns_ << 1 | (was_slow ? 1 : 0));
  if (!was_slow || std::popcount(slow_turns_) < kSlowTurnsMin) return 2 * kMessagesUs;
  return std::min(4 * others_us, kMessagesBehindUs);
}

MessageQueue::Slice MessageQueue::BeginSlice() {
  const MonoUs now = state_->now();
  return {now, now + SliceUs()};
}

bool MessageQueue::IsOver(Slice slice, ToShard::Kind kind) const {
  using enum ToShard::Kind;
  const bool is_quick = kind == kApply || kind == kCommitted || kind == kLogged;
  return (!is_quick || handled_ % kMessagesPerLook == 0) && state_->now() > slice.end;
}

void MessageQueue::EndSlice(Slice slice) {
  NoteHandled();
  if (messages_.size() > handled_ + kBacklogMessages)
    state_->shared().behind_at_us = slice.began.value();
  cut_at_cpu_us_ = !empty() && messages_.size() > kBacklogMessages ? ThreadCpuUs() : 0;
  // Only the mailbox's first message wakes the shard, and it may have arrived in the meantime.
  Refill();
}

}  // namespace torc::cluster
