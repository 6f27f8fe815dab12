#pragma once

// memcached's `stats`. Each shard counts the requests of its own connections. INFO shows the sums
// in the section "memcached", and a reply to `stats` is made of INFO's.

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "memcached/awaited.h"
#include "memcached/item_reply.h"

namespace torc::memcached {

// The release that clients are told; they choose features by it.
inline constexpr std::string_view kVersion = "1.6.27";

class Counters {
 public:
  enum Name : uint8_t {
    kCmdGet,
    kCmdSet,
    kCmdFlush,
    kCmdTouch,
    kCmdMeta,
    kGetHits,
    kGetMisses,
    kDeleteHits,
    kDeleteMisses,
    kIncrHits,
    kIncrMisses,
    kDecrHits,
    kDecrMisses,
    kCasHits,
    kCasMisses,
    kCasBadval,
    kTouchHits,
    kTouchMisses,
    kStoreTooLarge,
    kStoreNoMemory,
    kAuthCmds,
    kAuthErrors,
    kTotalItems,
    kCount,
  };
  static std::string_view NameOf(size_t index);

  void Add(Name name) { ++values_[name]; }
  void Count(const Awaited& request, const ItemReply& reply);
  uint64_t operator[](size_t index) const { return values_[index]; }

 private:
  void CountLookup(Name hits, Name misses, const ItemReply& reply);
  void CountStore(const Awaited& request, const ItemReply& reply);

  std::array<uint64_t, kCount> values_{};
};

// Whether `stats <group>` is answered; the general statistics have the empty name.
bool IsStatsGroup(std::string_view group);
// The names and values of that group, from the text of INFO.
std::vector<std::pair<std::string_view, std::string>> StatsOf(std::string_view group,
                                                              std::string_view info);

}  // namespace torc::memcached
