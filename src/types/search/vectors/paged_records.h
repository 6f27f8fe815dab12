#pragma once

// PagedRecords: an array of records whose size is known at run time, kept in pages of up to 128 KB.
// Growing adds a page and copies nothing. Only the first page starts small and doubles, so that a
// small index stays small.

#include <algorithm>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <vector>

#include "base/memory.h"

namespace torc {

class PagedRecords {
 public:
  explicit PagedRecords(size_t record_bytes)
      : record_bytes_(record_bytes),
        shift_(std::countr_zero(std::bit_floor(std::max<size_t>(kPageBytes / record_bytes, 1)))),
        mask_((uint32_t{1} << shift_) - 1) {}
  PagedRecords(const PagedRecords&) = delete;
  PagedRecords& operator=(const PagedRecords&) = delete;
  ~PagedRecords() {
    for (char* page : pages_) Free(page);
  }

  // Valid until the next Reserve. Pages are aligned to cache lines; a new record is uninitialized.
  template <class Record = char>
  Record* At(uint32_t index) const {
    return reinterpret_cast<Record*>(pages_[index >> shift_] + (index & mask_) * record_bytes_);
  }

  void Reserve(size_t count) {
    while (capacity_ < count) capacity_ > 0 && capacity_ <= mask_ ? DoubleFirstPage() : AddPage();
  }

  // Frees the last page; false if there is none.
  bool FreePage() {
    if (pages_.empty()) return false;
    Free(pages_.back());
    pages_.pop_back();
    capacity_ = pages_.size() << shift_;
    return true;
  }

  size_t allocated_bytes() const {
    return capacity_ * record_bytes_ + pages_.capacity() * sizeof(char*);
  }

 private:
  static constexpr size_t kPageBytes = size_t{128} << 10;

  char* NewPage(size_t count) const {
    return static_cast<char*>(AllocateLines((count * record_bytes_ + 63) & ~size_t{63}));
  }
  void AddPage() {
    const size_t count = pages_.empty() ? 1 : size_t{mask_} + 1;
    pages_.push_back(NewPage(count));
    capacity_ += count;
  }
  void DoubleFirstPage() {
    char* page = NewPage(2 * capacity_);
    std::memcpy(page, pages_[0], capacity_ * record_bytes_);
    Free(pages_[0]);
    pages_[0] = page;
    capacity_ *= 2;
  }

  size_t record_bytes_;
  int shift_;  // a full page has 2^shift_ records
  uint32_t mask_;
  size_t capacity_ = 0;  // in records
  std::vector<char*> pages_;
};

}  // namespace torc
