#include "available/shard_routes.h"

#include "base/bytes.h"

namespace torc::available {

void ForEachSlotOf(const Message& message, absl::FunctionRef<void(Slot)> visit) {
  for (const NamedItem& named : message.items) visit(named.slot);
  for (const Scope& scope : message.scopes) visit(ItemTable::SlotOf(scope.name));
  if (message.kind >= Message::Kind::kLeaves && message.kind <= Message::Kind::kForget)
    visit(Slot(message.place));
}

uint64_t ReceiversOf(const Message& message, const NodeItems& items) {
  using enum Message::Kind;
  if (items.shard_count == 1) return 1;
  // The answer to a probe shows every shard that the node is back.
  if (message.kind == kStored && message.number == 0) return UINT64_MAX >> (64 - items.shard_count);
  uint64_t shards = 0;
  const auto add = [&](Slot slot) { shards |= uint64_t{1} << items.HolderOf(slot); };
  ForEachSlotOf(message, add);
  for (size_t i = 0; message.kind == kSlots && i < kGroupSlots; ++i)
    add(Slot(static_cast<uint16_t>(message.place * kGroupSlots + i)));
  const bool is_answer =
      message.kind == kStored || message.kind == kFull || message.kind == kFetched;
  if (is_answer && message.number != 0)
    shards |= uint64_t{1} << (message.number >> kAskerShift) % items.shard_count;
  return shards == 0 ? 1 : shards;
}

std::optional<size_t> LikelyReceiverOf(const Frame& frame, size_t sender) {
  const auto kind = static_cast<Message::Kind>(frame.payload[0]);
  if (kind == Message::Kind::kStore) return sender;
  if (kind != Message::Kind::kStored || frame.missing != nullptr) return std::nullopt;
  return LoadLe<uint64_t>(&frame.payload[1]) >> kAskerShift;
}

bool JoinAnswer(Frame* frame) {
  const auto kind = static_cast<Message::Kind>(frame->payload[0]);
  // A refusal is not counted, so no other answer follows it.
  if (frame->missing == nullptr || kind == Message::Kind::kFull || --*frame->missing == 0)
    return true;
  StoreLe(&frame->payload[1], uint64_t{0});  // more follows
  return kind == Message::Kind::kFetched;
}

}  // namespace torc::available
