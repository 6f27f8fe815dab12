#pragma once

// What waits at a node while that is stalled or cut off may be stale: the senders may have taken it for
// failed, and have gone on with other nodes. Terms fence such a write of a strong key. One of an available
// key would undo later writes, so each link is refused once, and so is each step of a coordinator that
// has not heard of the stall (node/coordinator/node_calls.cc). A sender that still waits sends it again.

#include <absl/container/flat_hash_set.h>

#include <algorithm>
#include <atomic>
#include <cstdint>

#include "base/ids.h"

namespace torc::cluster {

// Of the node's thread, which answers probes.
class Stalls {
 public:
  static constexpr MonoUs kNever{INT64_MIN};
  // Longer than the thread sleeps, and shorter than gossip takes to declare it dead.
  static constexpr int64_t kStallUs = 300'000;

  // Logs a stall that has just ended, at most one in ten seconds.
  void NoteTurn(MonoUs now);
  // The node has lost touch with another. If it is cut off, that comes before others declare it dead.
  void NoteCut(MonoUs now) { began_.store(now, std::memory_order_relaxed); }
  // Any thread, also one that wakes before the node's.
  MonoUs LastBegan(MonoUs now) const {
    const MonoUs turned = turned_.load(std::memory_order_acquire);
    const MonoUs began = began_.load(std::memory_order_relaxed);
    return now >= turned + kStallUs ? std::max(turned, began) : began;
  }
  // For other nodes: a number of at most 56 bits, above kUnknown.
  static constexpr uint64_t kUnknown = 1;
  uint64_t NameOfLast(MonoUs now) const {
    return static_cast<uint64_t>(LastBegan(now).value()) % (uint64_t{1} << 55) + kUnknown + 1;
  }

 private:
  std::atomic<MonoUs> turned_{kNever};
  std::atomic<MonoUs> began_{kNever};
  MonoUs logs_from_ = kNever;
};

// Of one shard.
class StaleLinks {
 public:
  // By then all that came during the stall has been read.
  static constexpr int64_t kDoubtUs = 60'000'000;

  // True once for each link after each stall.
  bool Take(ClientId link, const Stalls& stalls, MonoUs now) {
    if (const MonoUs began = stalls.LastBegan(now); began > stall_began_) {
      stall_began_ = began;
      doubts_until_ = now + kDoubtUs;
      taken_.clear();
    }
    return now < doubts_until_ && taken_.insert(link.value()).second;
  }

 private:
  MonoUs stall_began_ = Stalls::kNever;
  MonoUs doubts_until_ = Stalls::kNever;
  absl::flat_hash_set<uint64_t> taken_;
};

}  // namespace torc::cluster
