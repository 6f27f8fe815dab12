#pragma once

// Stamp: names a write that a node forwards for a client of standalone-port, so that it can be sent
// again and still runs once (node/txn/receipts.h). On the link it is a word before the command's name.

#include <cstdint>
#include <optional>
#include <string_view>
#include <type_traits>

#include "base/bytes.h"
#include "base/key_slot.h"

namespace torc {

struct Stamp {
  // No command's name begins with either. A release that would run a script as any other write, and
  // leave it half done where it reaches beyond its partition, does not know the second.
  static constexpr uint8_t kOfWrite = 0;
  static constexpr uint8_t kOfTrial = 1;

  uint8_t mark = kOfWrite;
  uint8_t is_repeat = 0;  // the write may have run before
  uint16_t slot = 0;
  uint32_t round = 0;  // grows when the sender gives up a link: what is still on that one is void
  uint64_t sender = 0;
  uint64_t number = 0;
  uint64_t oldest = 0;  // the sender has the replies to all its numbers below this one
};
static_assert(sizeof(Stamp) == 32 && std::has_unique_object_representations_v<Stamp>);

// The reply to a trial that was taken back. A script's own errors come behind errors::kRan.
inline constexpr std::string_view kTrialFailedReply = "-TRIALFAILED\r\n";

// A view into `stamp`.
inline std::string_view WordOf(const Stamp& stamp) {
  return {reinterpret_cast<const char*>(&stamp), sizeof(stamp)};
}

inline std::optional<Stamp> ParseStamp(std::string_view word) {
  if (word.size() != sizeof(Stamp)) return std::nullopt;
  const auto stamp = LoadLe<Stamp>(word.data());
  const bool is_valid = stamp.mark <= Stamp::kOfTrial && stamp.slot < kSlotCount &&
                        stamp.number >= stamp.oldest && stamp.oldest > 0;
  return is_valid ? std::optional(stamp) : std::nullopt;
}

}  // namespace torc
