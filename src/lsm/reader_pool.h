#pragma once

// ReaderPool: threads that wait for the disk, so that shards need not. Work runs in no order.
//
// One thread is woken at a time, and wakes the next if more work waits. So reads that the kernel's
// cache answers are done by few threads with few wake-ups, and slow ones get all threads.

#include <condition_variable>
#include <cstddef>
#include <deque>
#include <functional>
#include <mutex>
#include <thread>
#include <vector>

namespace torc {

class ReaderPool {
 public:
  explicit ReaderPool(size_t thread_count);
  ~ReaderPool() { Stop(); }
  ReaderPool(const ReaderPool&) = delete;
  ReaderPool& operator=(const ReaderPool&) = delete;

  // Thread-safe. After Stop the caller does the work itself.
  void Run(std::function<void()> work);
  // Returns when all work is done and the threads have ended.
  void Stop();

 private:
  void Serve();
  // With the mutex held: whether the caller must notify a thread.
  bool TakeWakeUp();

  std::mutex mutex_;
  std::condition_variable has_work_;
  std::deque<std::function<void()>> waiting_;
  size_t idle_count_ = 0;
  bool is_waking_ = false;  // a thread has been notified, and has not come yet
  bool is_stopping_ = false;
  std::vector<std::thread> threads_;
};

}  // namespace torc
