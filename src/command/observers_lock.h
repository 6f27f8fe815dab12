#pragma once

// ObserversLock: lets every shard ask whether a key is waited for or tracked while the shard in turn
// changes those tables. Each shard has a mutex of its own, so readers share no cache line; a writer takes
// them all. Nobody borrows a shard while holding it.

#include <cstddef>
#include <deque>
#include <mutex>

namespace torc {

class ObserversLock {
 public:
  // Before the shards run.
  void AddShard() { slots_.emplace_back(); }

  [[nodiscard]] std::unique_lock<std::mutex> Read(size_t shard) {
    return slots_.size() > 1 ? std::unique_lock(slots_[shard].mutex)
                             : std::unique_lock<std::mutex>();
  }
  class Writing {
   public:
    explicit Writing(ObserversLock* lock) : lock_(lock->slots_.size() > 1 ? lock : nullptr) {
      if (lock_ == nullptr) return;
      for (Slot& slot : lock_->slots_) slot.mutex.lock();
    }
    ~Writing() {
      if (lock_ == nullptr) return;
      for (Slot& slot : lock_->slots_) slot.mutex.unlock();
    }
    Writing(const Writing&) = delete;
    Writing& operator=(const Writing&) = delete;

   private:
    ObserversLock* lock_;  // null: there is one shard
  };

 private:
  struct alignas(64) Slot {
    std::mutex mutex;
  };
  std::deque<Slot> slots_;
};

}  // namespace torc
