#include "lsm/reader_pool.h"

#include <utility>

#include "net/thread_start.h"

namespace torc {

ReaderPool::ReaderPool(size_t thread_count) {
  threads_.reserve(thread_count);
  for (size_t i = 0; i < thread_count; ++i) threads_.emplace_back([this] { Serve(); });
}

bool ReaderPool::TakeWakeUp() {
  if (waiting_.empty() || idle_count_ == 0) return false;
  return !std::exchange(is_waking_, true);
}

void ReaderPool::Run(std::function<void()> work) {
  std::unique_lock lock(mutex_);
  if (is_stopping_) {
    lock.unlock();
    return work();
  }
  waiting_.push_back(std::move(work));
  const bool wakes = TakeWakeUp();
  lock.unlock();
  if (wakes) has_work_.notify_one();
}

void ReaderPool::Serve() {
  BeginThread("torc-tier");
  std::unique_lock lock(mutex_);
  while (!is_stopping_ || !waiting_.empty()) {
    if (waiting_.empty()) {
      ++idle_count_;
      has_work_.wait(lock);
      --idle_count_;
      is_waking_ = false;
      continue;
    }
    std::function<void()> work = std::move(waiting_.front());
    waiting_.pop_front();
    const bool wakes = TakeWakeUp();
    lock.unlock();
    if (wakes) has_work_.notify_one();
    work();
    work = nullptr;
    lock.lock();
  }
}

void ReaderPool::Stop() {
  {
    const std::lock_guard lock(mutex_);
    is_stopping_ = true;
  }
  has_work_.notify_all();
  for (std::thread& thread : threads_) thread.join();
  threads_.clear();
}

}  // namespace torc
