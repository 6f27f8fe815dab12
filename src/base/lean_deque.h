#pragma once

// LeanDeque: a deque whose first few items lie in the object itself. Thousands of them that are
// nearly empty cost no allocation and no cache miss of their own. An empty std::deque keeps the
// block that it used last, and holds on to the allocator's pages that a burst has spread it over.

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <utility>

namespace torc {

template <typename T, uint32_t kNearMax = 1>
class LeanDeque {
 public:
  bool empty() const { return size_ == 0; }
  size_t size() const { return size_; }
  const T& operator[](size_t index) const {
    return index < kNearMax ? near_[(head_ + index) % kNearMax] : (*far_)[index - kNearMax];
  }
  T& operator[](size_t index) { return const_cast<T&>(std::as_const(*this)[index]); }
  const T& front() const { return near_[head_]; }
  const T& back() const { return (*this)[size_ - 1]; }

  void push_back(T item) {
    if (size_ < kNearMax) {
      (*this)[size_] = std::move(item);
    } else {
      if (far_ == nullptr) far_ = std::make_unique<std::deque<T>>();
      far_->push_back(std::move(item));
    }
    ++size_;
  }
  void pop_front() {
    if (far_ == nullptr) {
      near_[head_] = T();
    } else {
      near_[head_] = std::move(far_->front());
      far_->pop_front();
    }
    if (--size_ == kNearMax) far_.reset();
    // One that is mostly empty then stays within its first cache line.
    head_ = size_ == 0 ? 0 : (head_ + 1) % kNearMax;
  }
  void pop_back() {
    if (far_ == nullptr) {
      (*this)[size_ - 1] = T();
    } else {
      far_->pop_back();
    }
    if (--size_ == kNearMax) far_.reset();
  }
  void clear() { *this = {}; }

 private:
  uint32_t size_ = 0;
  uint32_t head_ = 0;                   // of near_, which is a ring
  std::unique_ptr<std::deque<T>> far_;  // null unless size_ > kNearMax
  std::array<T, kNearMax> near_{};
};

}  // namespace torc
