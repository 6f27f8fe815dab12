#pragma once

// Messages go from node to node, whatever shards each has. This says which shards of the receiver get
// one, and makes one answer of theirs.

#include <absl/functional/function_ref.h>

#include <cstdint>
#include <optional>
#include <string_view>

#include "available/message.h"
#include "available/node_items.h"
#include "available/outbox.h"

namespace torc::available {

// The highest byte of a question's number names the shard that asks.
inline constexpr int kAskerShift = 56;
inline uint64_t FirstQuestionOf(size_t shard, uint64_t random) {
  return (uint64_t{shard} << kAskerShift) + (random >> (65 - kAskerShift)) + 1;
}

// The slots whose items the receiver of the message may read or change.
void ForEachSlotOf(const Message& message, absl::FunctionRef<void(Slot)> visit);
// A bit for each shard, and at least one. Each passes over what it does not hold. Any thread.
uint64_t ReceiversOf(const Message& message, const NodeItems& items);

// For the frames that a client's write waits for: the shard of the peer that most likely wants it,
// modulo the number of its shards.
std::optional<size_t> LikelyReceiverOf(const Frame& frame, size_t sender);

// Whether the frame is to be sent, which it may change. One thread calls it for all frames, in the
// order in which they leave.
bool JoinAnswer(Frame* frame);

}  // namespace torc::available
