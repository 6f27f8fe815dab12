#include "node/driver/incoming_messages.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "node/wire/unit_codec.h"

namespace torc::cluster {
namespace {

constexpr size_t kTurnBytesMax = size_t{2} << 20;
constexpr size_t kTurnPartBytesMax = size_t{1} << 20;

size_t CarriedBytes(const ToConsensus& message) {
  return message.uncut != nullptr ? kTurnBytesMax + 1
                                  : message.payload.size() + message.unit.size();
}

bool IsPart(const ToConsensus& message) {
  return message.uncut != nullptr || IsUnitPart(message.unit);
}

}  // namespace

std::span<ToConsensus> IncomingMessages::Take(Mailbox<ToConsensus>* mailbox) {
  turn_.clear();
  has_long_unit_ = false;
  mailbox->Take(&turn_);
  size_t bytes = 0;
  for (const ToConsensus& message : turn_) bytes += CarriedBytes(message);
  if (left_.empty() && bytes <= kTurnBytesMax) return turn_;
  std::ranges::move(turn_, std::back_inserter(left_));
  turn_.clear();
  Deal();
  return turn_;
}

void IncomingMessages::Deal() {
  using Kind = ToConsensus::Kind;
  std::vector<PartitionId> waiting;
  size_t bytes = 0;
  size_t part_bytes = 0;
  auto kept = left_.begin();
  auto message = left_.begin();
  for (; message != left_.end() && bytes < kTurnBytesMax; ++message) {
    if (message->kind > Kind::kStopped && !waiting.empty()) break;
    const bool is_part = IsPart(*message);
    const bool is_behind = message->kind != Kind::kPublish && message->kind != Kind::kCall &&
                           std::ranges::count(waiting, message->partition) > 0;
    const auto may_go = [&] { return !is_behind && (!is_part || part_bytes < kTurnPartBytesMax); };
    const auto deal = [&](ToConsensus dealt) {
      bytes += CarriedBytes(dealt);
      if (is_part) part_bytes += CarriedBytes(dealt);
      turn_.push_back(std::move(dealt));
    };
    if (message->uncut != nullptr) {
      while (may_go() && !message->uncut->empty()) {
        deal({Kind::kPropose, message->partition, message->term, message->number,
              message->uncut->Cut()});
      }
      if (message->uncut->empty()) continue;
    } else if (may_go()) {
      deal(std::move(*message));
      continue;
    }
    if (!is_behind) waiting.push_back(message->partition);
    if (kept != message) *kept = std::move(*message);
    ++kept;
  }
  left_.erase(kept, message);
  has_long_unit_ = !waiting.empty();
}

}  // namespace torc::cluster
