#pragma once

// WaitCause: why a request waits. A command that has not begun is parked in the queue of its cause
// (loop/parked_clients.h), and whoever ends that cause wakes the queue. A woken command is judged anew,
// so a needless wake-up costs only time.

#include <array>
#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <string_view>

namespace torc {

enum class WaitCause : uint8_t {
  kNone,
  kPause,        // CLIENT PAUSE, a failover or a shutdown
  kLog,          // the AOF's backlog is full
  kIndex,        // an index is being built
  kTier,         // its keys are read from disk, or others must be written there first
  kLongCommand,  // one that has yielded uses its keys
  // --- In a cluster
  kLeader,  // its partition changes hands, or the cluster map is yet to come
  kLock,    // a transaction or a hot key's lease has its keys
  kMemory,  // the write window is full, or the node evicts; on any server, too many replies are unread
  kMessages,   // too many published messages are on their way to other nodes
  kCopies,     // other nodes have to confirm a read or a flush
  kMetadata,   // the lock on users, libraries and indexes, or a change of them that spreads
  kAvailable,  // available keys are being moved, copied or read from disk
  // --- No command is parked for these
  kUserLimit,    // its user's limits allow no more for now
  kPipeline,     // another client's pipeline holds its keys, or other nodes are yet to hold its own
  kFill,         // another client is about to set the key that it has missed
  kTransaction,  // it runs over several partitions or nodes
  kOtherNode,    // it was forwarded
  kOtherShard,   // another thread runs it, or is to be borrowed
  kCommit,       // its reply is held for the log, or for the copies
};
inline constexpr WaitCause kLastParkingCause = WaitCause::kAvailable;

// As CLIENT LIST, INFO, SLOWLOG and LATENCY show them, by WaitCause.
inline constexpr std::array<std::string_view, 20> kWaitCauseNames = {
    "",
    "pause",
    "aof",
    "index",
    "tier",
    "long-command",
    "leader",
    "lock",
    "memory",
    "messages",
    "copies",
    "metadata",
    "available-keys",
    "user-limit",
    "pipeline",
    "fill",
    "transaction",
    "other-node",
    "other-shard",
    "commit",
};
static_assert(kWaitCauseNames.size() == static_cast<size_t>(WaitCause::kCommit) + 1);
constexpr std::string_view NameOf(WaitCause cause) {
  return kWaitCauseNames[static_cast<size_t>(cause)];
}

class WaitCauses {
 public:
  constexpr WaitCauses() = default;
  constexpr WaitCauses(std::initializer_list<WaitCause> causes) {
    for (const WaitCause cause : causes) bits_ |= BitOf(cause);
  }
  static constexpr WaitCauses All() {
    WaitCauses all;
    all.bits_ = UINT32_MAX;
    return all;
  }

  constexpr bool empty() const { return bits_ == 0; }
  constexpr bool Has(WaitCause cause) const { return (bits_ & BitOf(cause)) != 0; }
  constexpr void Add(WaitCauses more) { bits_ |= more.bits_; }

 private:
  static constexpr uint32_t BitOf(WaitCause cause) { return 1U << static_cast<int>(cause); }

  uint32_t bits_ = 0;
};

}  // namespace torc
