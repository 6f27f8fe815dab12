#include "node/driver/incoming_letters.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "node/shard/unit_codec.h"

namespace torc::cluster {
namespace {

constexpr size_t kTurnBytesMax = size_t{2} << 20;
constexpr size_t kTurnPartBytesMax = size_t{1} << 20;

size_t CarriedBytes(const ToConsensus& letter) {
  return letter.uncut != nullptr ? kTurnBytesMax + 1 : letter.payload.size() + letter.unit.size();
}

bool IsPart(const ToConsensus& letter) {
  return letter.uncut != nullptr || HasMoreParts(letter.unit) || IsLaterPart(letter.unit);
}

}  // namespace

std::span<ToConsensus> IncomingLetters::Take(Mailbox<ToConsensus>* mailbox) {
  turn_.clear();
  has_long_unit_ = false;
  mailbox->Take(&turn_);
  size_t bytes = 0;
  for (const ToConsensus& letter : turn_) bytes += CarriedBytes(letter);
  if (left_.empty() && bytes <= kTurnBytesMax) return turn_;
  std::ranges::move(turn_, std::back_inserter(left_));
  turn_.clear();
  Deal();
  return turn_;
}

void IncomingLetters::Deal() {
  using Kind = ToConsensus::Kind;
  std::vector<PartitionId> waiting;
  size_t bytes = 0;
  size_t part_bytes = 0;
  auto kept = left_.begin();
  auto letter = left_.begin();
  for (; letter != left_.end() && bytes < kTurnBytesMax; ++letter) {
    if (letter->kind > Kind::kStopped && !waiting.empty()) break;
    const bool is_part = IsPart(*letter);
    const bool is_behind =
        letter->kind != Kind::kPublish && std::ranges::count(waiting, letter->partition) > 0;
    const auto may_go = [&] { return !is_behind && (!is_part || part_bytes < kTurnPartBytesMax); };
    const auto deal = [&](ToConsensus dealt) {
      bytes += CarriedBytes(dealt);
      if (is_part) part_bytes += CarriedBytes(dealt);
      turn_.push_back(std::move(dealt));
    };
    if (letter->uncut != nullptr) {
      while (may_go() && !letter->uncut->empty()) {
        deal({Kind::kPropose, letter->partition, letter->term, letter->number,
              letter->uncut->Cut()});
      }
      if (letter->uncut->empty()) continue;
    } else if (may_go()) {
      deal(std::move(*letter));
      continue;
    }
    if (!is_behind) waiting.push_back(letter->partition);
    if (kept != letter) *kept = std::move(*letter);
    ++kept;
  }
  left_.erase(kept, letter);
  has_long_unit_ = !waiting.empty();
}

}  // namespace torc::cluster
