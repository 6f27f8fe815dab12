#pragma once

// LeaseTrust: whether this node may rely on its leases, which are only as good as its clock. Thread-safe.
//
// A machine that was paused with its clock wakes up with requests of clients and messages of peers in its
// sockets. Only the latter show the pause (cluster/gossip/clock_jumps.h), and the node's thread reads them. So
// a shard answers from a lease only when that thread has read what had arrived before the request.

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <mutex>

#include "base/ids.h"

namespace torc::cluster {

class LeaseTrust {
 public:
  bool Holds(MonoUs now) const {
    return is_configured && now.value() >= doubted_until_us && passes_ >= passes_awaited_;
  }

  // --- A shard
  // Returns when the node's thread has no input left, or after half a millisecond: then the trust is
  // suspended until it has caught up.
  void AwaitPeers();

  // --- The node's thread
  // It has handled what one poll of its sockets gave. Returns true if it should poll again at once.
  bool NotePass();

  std::atomic<bool> is_configured = true;  // cluster-read-lease
  std::atomic<int64_t> doubted_until_us = INT64_MIN;
  // Whether the node's thread has input that it has not handled. Set it before any thread runs; null: never.
  std::function<bool()> has_input;

 private:
  std::mutex mutex_;
  std::condition_variable passed_;
  std::atomic<uint64_t> passes_ = 0;
  std::atomic<uint64_t> passes_awaited_ = 0;
};

}  // namespace torc::cluster
