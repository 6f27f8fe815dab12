#include "command/session/reply_queue.h"

#include <cstring>

#include "base/check.h"

namespace torc {
namespace {

char* Copy(std::string_view bytes, char* to) {
  if (bytes.empty()) return to;
  std::memcpy(to, bytes.data(), bytes.size());
  return to + bytes.size();
}

}  // namespace

[[gnu::noinline]] void ReplyQueue::OpenFirst(Spares* spares) {
  if (spares->empty()) {
    slots_ = std::make_unique<Slots>();
  } else {
    slots_ = std::move(spares->back());
    spares->pop_back();
  }
  slots_->ready.Swap(bytes_);
  slots_->whole_to = std::max(run_from_, sent_);
}

// The first run leaves if it is whole; what has come of its front does if that is large.
[[gnu::noinline]] bool ReplyQueue::EndRun(Spares* spares) {
  Slots& slots = *slots_;
  if (slots.awaited == 0) {
    Gather(slots.queue.size());
    Close(spares);
    return true;
  }
  const size_t run_end = std::min(slots.run_end, slots.queue.size());
  while (slots.filled < run_end && slots.queue[slots.filled].reply_from != Slot::kMissing) {
    slots.filled_bytes += slots.queue[slots.filled++].reply_bytes;
  }
  if (slots.filled < run_end && slots.filled_bytes < kLargeBytes) return false;
  const size_t leaving = slots.filled;
  Gather(leaving);
  Compact(leaving);
  return true;
}

// What was judged earlier waits a little longer, with the rest.
void ReplyQueue::HoldRun(uint64_t position) {
  slots_->judged_bytes = slots_->moved_bytes + bytes_.size();
  slots_->Await(position);
  const uint64_t from = std::max(judged_, sent_);
  if (from < slots_->whole_to) {  // it was gathered within this turn
    HoldSlots(static_cast<size_t>(from - sent_));
    judged_ = slots_->whole_to;
  }
  slots_->judged = true;
}

// Positions of the log only grow: the last stands for all. Tickets are met in any order.
void ReplyQueue::Slots::Await(uint64_t position) {
  if (position == 0) return;
  if ((position & CommitWaits::kTicketBit) == 0) awaited_positions.clear();
  awaited_positions.push_back({position, judged_bytes});
}

void ReplyQueue::HoldSlots(size_t from) {
  for (const Slots::Awaited& awaited : slots_->awaited_positions) Hold(from, awaited.position);
}

// The first slots are filled: their replies, with what stands between them and up to the next slot,
// may leave.
void ReplyQueue::Gather(size_t slot_count) {
  Slots& slots = *slots_;
  const uint64_t behind_to = slot_count == slots.queue.size() ? slots.moved_bytes + bytes_.size()
                                                              : slots.queue[slot_count].behind_from;
  const auto behind_bytes = static_cast<size_t>(behind_to - slots.moved_bytes);
  char* const from = slots.ready.Reserve(slots.waiting_bytes + behind_bytes);
  char* to = from;
  const char* behind = bytes_.data();
  for (size_t i = 0; i < slot_count; ++i) {
    const Slot& slot = slots.queue[i];
    to = Copy(slots.arrived.view().substr(slot.reply_from, slot.reply_bytes), to);
    slots.waiting_bytes -= slot.reply_bytes;
    const uint64_t end = i + 1 < slot_count ? slots.queue[i + 1].behind_from : behind_to;
    const auto size_bytes = static_cast<size_t>(end - slot.behind_from);
    to = Copy({behind, size_bytes}, to);
    behind += size_bytes;
  }
  slots.ready.Commit(static_cast<size_t>(to - from));
  bytes_.Consume(behind_bytes);
  slots.moved_bytes = behind_to;
  gathered_slots_ += slot_count;
  const uint64_t run_from = std::exchange(slots.whole_to, sent_ + slots.ready.size());
  // What has not been judged, because its turn is not over, is judged with the rest of that.
  if (!slots.judged || slots.judged_bytes < behind_to) return;
  HoldSlots(static_cast<size_t>(run_from - sent_));
  judged_ = slots.whole_to;
  std::erase_if(slots.awaited_positions,
                [&](const Slots::Awaited& awaited) { return awaited.behind_to <= behind_to; });
}

// Nothing is open any more.
void ReplyQueue::Close(Spares* spares) {
  constexpr size_t kSparesMax = 256;
  bytes_.Swap(slots_->ready);
  run_from_ = slots_->whole_to;
  if (spares->size() < kSparesMax) {
    slots_->Clear();
    spares->push_back(std::move(slots_));
  }
  slots_.reset();
}

void ReplyQueue::Slots::Clear() {
  constexpr size_t kKeptBytesMax = size_t{16} << 10;
  constexpr size_t kKeptSlotsMax = 256;
  for (Buffer* buffer : {&ready, &arrived}) {
    buffer->Clear();
    if (buffer->capacity() > kKeptBytesMax) buffer->Release();
  }
  queue.clear();
  if (queue.capacity() > kKeptSlotsMax) queue.shrink_to_fit();
  gone = 0;
  awaited = 0;
  run_end = SIZE_MAX;
  filled = 0;
  filled_bytes = 0;
  waiting_bytes = 0;
  moved_bytes = 0;
  judged = false;
  awaited_positions.clear();
}

// The first slots are done with. A client may go on and on, so that there is always an open one:
// nothing must pile up behind it.
void ReplyQueue::Compact(size_t slot_count) {
  constexpr size_t kArrivedBytesMax = size_t{16} << 10;
  Slots& slots = *slots_;
  slots.queue.erase(slots.queue.begin(),
                    slots.queue.begin() + static_cast<std::ptrdiff_t>(slot_count));
  slots.gone += static_cast<uint32_t>(slot_count);
  slots.run_end = slots.run_end > slot_count && slots.run_end != SIZE_MAX
                      ? slots.run_end - slot_count
                      : SIZE_MAX;
  slots.filled = 0;
  slots.filled_bytes = 0;
  if (slots.waiting_bytes == 0) slots.arrived.Clear();
  if (slots.arrived.size() <= kArrivedBytesMax + 2 * slots.waiting_bytes) return;
  Buffer kept;
  for (Slot& slot : slots.queue) {
    if (slot.reply_from == Slot::kMissing) continue;
    const std::string_view reply = slots.arrived.view().substr(slot.reply_from, slot.reply_bytes);
    slot.reply_from = kept.size();
    kept.Append(reply);
  }
  slots.arrived.Swap(kept);
}

}  // namespace torc
