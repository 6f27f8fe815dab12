#pragma once

// DriverLock: says which thread drives a shard's groups: the shard's own, or the node's. The node's
// thread waits for it, and has priority. The shard's never waits: if it is refused, it serves its
// clients, and is woken when it may try again.

#include <condition_variable>
#include <mutex>
#include <utility>

namespace torc::cluster {

class DriverLock {
 public:
  // --- The shard's thread
  bool TryEnter() {
    const std::lock_guard lock(mutex_);
    is_refused_ = is_for_node_;
    if (is_refused_) return false;
    refused_turns_ = 0;
    return is_entered_ = true;
  }
  // `hands_over`: work is left that only the node's thread can do. The shard is refused until then.
  void Leave(bool hands_over) {
    const std::lock_guard lock(mutex_);
    is_entered_ = false;
    if (std::exchange(is_for_node_, is_for_node_ || hands_over)) left_.notify_one();
  }

  // --- The node's thread
  // Refuses the shard from now on. With several locks, call it for all before Hold.
  void Claim() {
    const std::lock_guard lock(mutex_);
    is_for_node_ = true;
  }
  // Returns whether the shard was refused during the last holds and has not got in between them.
  bool Hold() {
    constexpr int kRefusedTurnsMax = 2;
    std::unique_lock lock(mutex_);
    is_for_node_ = true;
    left_.wait(lock, [this] { return !is_entered_; });
    return refused_turns_ >= kRefusedTurnsMax;
  }
  // Returns whether the shard must be woken.
  bool Release() {
    const std::lock_guard lock(mutex_);
    is_for_node_ = false;
    refused_turns_ += is_refused_ ? 1 : 0;
    return std::exchange(is_refused_, false);
  }

 private:
  std::mutex mutex_;
  std::condition_variable left_;
  bool is_entered_ = false;
  bool is_for_node_ = false;
  bool is_refused_ = false;
  int refused_turns_ = 0;
};

}  // namespace torc::cluster
