#pragma once

// A session's replies on their way out: bytes in the client's order. A reply that tells of the data
// set waits for the log to reach the position it had then; nothing behind a held reply leaves
// before it. What it takes to be reached is the log's to say: written, on disk, or more.
//
// A reply that another shard will give gets a slot at its place; what is written meanwhile goes
// behind it. So a pipeline that is split over shards is answered in the order it was sent in. What
// one turn ran of it leaves together, as it does with one shard: a reply that came early waits for
// the others of its run, and a client is written to once and not once for each shard. Only what is
// large leaves before the rest of its run has come.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <string_view>
#include <utility>
#include <vector>

#include "base/buffer.h"
#include "base/check.h"
#include "command/session/commit_waits.h"

namespace torc {

class ReplyQueue {
  struct Slots;

 public:
  static constexpr size_t kLargeBytes = size_t{128} << 10;
  // What a queue keeps its slots in while any is open, for whichever queue is next.
  using Spares = std::vector<std::unique_ptr<Slots>>;

  // Where replies are written: append only.
  Buffer& bytes() { return bytes_; }
  const Buffer& bytes() const { return bytes_; }
  // What leaves next: the same, unless a slot is open.
  Buffer& front() {
    Slots* const slots = slots_.get();
    return slots == nullptr ? bytes_ : slots->ready;
  }
  const Buffer& front() const { return slots_ == nullptr ? bytes_ : slots_->ready; }

  // Holds what was appended behind `from`, an offset into front(), until the log has reached
  // `position`, or a ticket of CommitWaits is met; 0 is always reached.
  void Hold(size_t from, uint64_t position) {
    if (position == 0) return;
    if (holds_ == nullptr) holds_ = std::make_unique<std::deque<HeldReply>>();
    holds_->push_back({sent_ + from, position});
  }
  // Whether the next HoldNew may have anything to hold.
  bool has_new() const {
    if (slots_ == nullptr) return sent_ + bytes_.size() > std::max(judged_, sent_);
    return !slots_->judged || slots_->moved_bytes + bytes_.size() > slots_->judged_bytes ||
           slots_->whole_to > std::max(judged_, sent_);
  }
  // Holds what was appended since the last call.
  void HoldNew(uint64_t position) {
    if (slots_ != nullptr) return HoldRun(position);
    const uint64_t end = sent_ + bytes_.size();
    const uint64_t from = std::max(judged_, sent_);
    judged_ = end;
    if (from < end) Hold(static_cast<size_t>(from - sent_), position);
  }
  // How many bytes at the front may be sent now.
  size_t ReadyBytes(const ReplyGate& gate) {
    const size_t whole_bytes =
        slots_ == nullptr ? bytes_.size() : static_cast<size_t>(slots_->whole_to - sent_);
    if (holds_ == nullptr) [[likely]]
      return whole_bytes;
    while (!holds_->empty() && gate.Opens(holds_->front().position)) holds_->pop_front();
    if (!holds_->empty()) {
      return std::min(whole_bytes, static_cast<size_t>(holds_->front().offset - sent_));
    }
    holds_.reset();
    return whole_bytes;
  }
  // The first `size_bytes` bytes have been sent.
  void Consume(size_t size_bytes) {
    front().Consume(size_bytes);
    sent_ += size_bytes;
  }
  // The first `size_bytes` bytes as a buffer of their own; they count as sent.
  Buffer Take(size_t size_bytes) {
    Buffer out;
    Buffer& bytes = front();
    if (size_bytes == bytes.size()) {
      out.Swap(bytes);
      sent_ += size_bytes;
      return out;
    }
    out.Append(bytes.view().substr(0, size_bytes));
    Consume(size_bytes);
    return out;
  }
  bool empty() const { return bytes_.empty() && slots_ == nullptr; }
  uint64_t sent_bytes() const { return sent_; }
  bool held() const { return holds_ != nullptr; }
  // The ticket that what leaves next waits for in vain: it will never be known what became of the
  // commands. 0: there is none.
  uint64_t FailedTicket(const CommitWaits& waits) const {
    if (holds_ == nullptr) return 0;
    for (const HeldReply& held : *holds_) {
      const uint64_t ticket = held.position & ~CommitWaits::kTicketBit;
      if (ticket == held.position) return 0;
      if (!waits.Done(ticket)) return waits.Failed(ticket) ? ticket : 0;
    }
    return 0;
  }
  // Bytes that have not been sent, held ones and those behind open slots included.
  size_t pending_bytes() const {
    return bytes_.size() + (slots_ == nullptr ? 0 : slots_->ready.size() + slots_->waiting_bytes);
  }

  size_t allocated_bytes() const {
    return bytes_.allocated_bytes() + (slots_ == nullptr ? 0
                                                         : slots_->ready.allocated_bytes() +
                                                               slots_->arrived.allocated_bytes());
  }

  // --- Slots
  // What is appended from now on leaves together.
  void BeginRun() {
    if (slots_ == nullptr) {
      run_from_ = sent_ + bytes_.size();
    } else {
      slots_->run_end = std::min(slots_->run_end, slots_->queue.size());
    }
  }
  // A reply's place: what is appended from now on comes behind it. Returns its number.
  uint32_t OpenSlot(Spares* spares) {
    if (slots_ == nullptr) [[unlikely]]
      OpenFirst(spares);
    Slots& slots = *slots_;
    ++slots.awaited;
    slots.queue.push_back({.behind_from = slots.moved_bytes + bytes_.size()});
    return slots.gone + static_cast<uint32_t>(slots.queue.size() - 1);
  }
  // The slot's reply has come. True if it was the last that its run waited for, or much can leave
  // without the others: there may be something to send.
  bool Fill(uint32_t number, std::string_view reply, Spares* spares) {
    TORC_CHECK(slots_ != nullptr, "a reply has a slot");
    Slots& slots = *slots_;
    TORC_DCHECK(number - slots.gone < slots.queue.size(), "a slot is open");
    Slot& slot = slots.queue[number - slots.gone];
    TORC_DCHECK(slot.reply_from == Slot::kMissing, "a slot is filled once");
    slot.reply_from = slots.arrived.size();
    slot.reply_bytes = reply.size();
    slots.arrived.Append(reply);
    slots.waiting_bytes += reply.size();
    --slots.awaited;
    // Nearly always: others are missing, and nothing was sent behind this run.
    if (slots.awaited > 0 && slots.run_end == SIZE_MAX && slots.waiting_bytes < kLargeBytes) {
      return false;
    }
    return EndRun(spares);
  }
  // Replies that have not come.
  size_t awaited() const { return slots_ == nullptr ? 0 : slots_->awaited; }

  // --- Following a reply until it may leave
  struct Mark {
    uint64_t bytes = 0;  // of all that were ever appended; too few while slots are open
    uint64_t slots = 0;  // that were ever opened
  };
  // Behind the replies so far.
  Mark end() const {
    return {sent_ + pending_bytes() + awaited(),
            gathered_slots_ + (slots_ == nullptr ? 0 : slots_->queue.size())};
  }
  // Whether all before the mark has come, and was not held when ReadyBytes was last asked.
  bool HasReleased(const Mark& mark) const {
    return gathered_slots_ >= mark.slots &&
           (holds_ == nullptr || holds_->front().offset >= mark.bytes);
  }

 private:
  struct HeldReply {
    uint64_t offset;    // in the stream of all bytes ever appended
    uint64_t position;  // of the log
  };
  struct Slot {
    static constexpr size_t kMissing = SIZE_MAX;
    uint64_t behind_from = 0;      // of all appended to bytes_: where what stands behind it begins
    size_t reply_from = kMissing;  // in `arrived`
    size_t reply_bytes = 0;
  };
  // From the first run on that is not whole. What was appended behind its first slot is in bytes_.
  struct Slots {
    Buffer ready;    // what comes before the first slot
    Buffer arrived;  // replies, in the order in which they came
    std::vector<Slot> queue;
    uint32_t gone = 0;  // slots that were in the queue before: the number of its first
    size_t awaited = 0;
    size_t run_end = SIZE_MAX;  // of `queue`: where the first run ends, if another has begun
    size_t filled = 0;          // so many at the front are known to be, if it was looked at,
    size_t filled_bytes = 0;    // and that is what came for them
    size_t waiting_bytes = 0;   // of `arrived`, as far as still wanted
    uint64_t moved_bytes = 0;   // from bytes_ to `ready`
    uint64_t whole_to = 0;      // what `ready` has up to here, of the stream, may leave
    bool judged = false;        // HoldNew has come,
    uint64_t judged_bytes = 0;  // so far of all that was appended to bytes_,
    struct Awaited {
      uint64_t position;
      uint64_t behind_to;  // of all appended to bytes_: what came before that waits for it
    };
    std::vector<Awaited> awaited_positions;  // and said that it waits for these
    void Await(uint64_t position);
    void Clear();
  };
  void OpenFirst(Spares* spares);
  bool EndRun(Spares* spares);
  void HoldRun(uint64_t position);
  void HoldSlots(size_t from);
  void Gather(size_t slot_count);
  void Close(Spares* spares);
  void Compact(size_t slot_count);

  Buffer bytes_;
  uint64_t sent_ = 0;
  uint64_t gathered_slots_ = 0;
  uint64_t judged_ = 0;                           // up to here HoldNew has come
  uint64_t run_from_ = 0;                         // where the run that is written has begun
  std::unique_ptr<std::deque<HeldReply>> holds_;  // null while nothing is held
  std::unique_ptr<Slots> slots_;                  // null while no slot is open
};

}  // namespace torc
