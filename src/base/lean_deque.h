#pragma once

// LeanDeque: a std::deque that has no memory while it is empty. An empty std::deque keeps the block
// that it used last: thousands of them take megabytes, and hold on to the allocator's pages that a
// burst has spread them over.

#include <cstddef>
#include <deque>
#include <optional>
#include <utility>

namespace torc {

template <typename T>
class LeanDeque {
 public:
  using iterator = typename std::deque<T>::iterator;
  using const_iterator = typename std::deque<T>::const_iterator;

  bool empty() const { return size() == 0; }
  size_t size() const { return items_ ? items_->size() : 0; }
  iterator begin() { return items_ ? items_->begin() : iterator(); }
  iterator end() { return items_ ? items_->end() : iterator(); }
  const_iterator begin() const { return items_ ? items_->begin() : const_iterator(); }
  const_iterator end() const { return items_ ? items_->end() : const_iterator(); }
  const T& operator[](size_t index) const { return (*items_)[index]; }
  const T& front() const { return items_->front(); }
  const T& back() const { return items_->back(); }

  void push_back(T item) {
    if (!items_) items_.emplace();
    items_->push_back(std::move(item));
  }
  void insert(const const_iterator& place, T item) {
    if (!items_) return push_back(std::move(item));
    items_->insert(place, std::move(item));
  }
  void pop_front() {
    items_->pop_front();
    if (items_->empty()) clear();
  }
  void pop_back() {
    items_->pop_back();
    if (items_->empty()) clear();
  }
  void clear() { items_.reset(); }

 private:
  std::optional<std::deque<T>> items_;
};

}  // namespace torc
