#pragma once

// PartitionSet: a set of partitions, one bit each. Operations on whole sets take a word for 64
// partitions, and a walk visits only the members, in ascending order.

#include <bit>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"

namespace torc {

class PartitionSet {
 public:
  class Iterator {
   public:
    Iterator(const uint64_t* word, const uint64_t* end) : word_(word), end_(end) {
      if (word_ != end_) bits_ = *word_;
      SkipEmptyWords();
    }
    PartitionId operator*() const {
      return PartitionId(static_cast<uint16_t>(first_ + std::countr_zero(bits_)));
    }
    void operator++() {
      bits_ &= bits_ - 1;
      SkipEmptyWords();
    }
    bool operator==(const Iterator& other) const { return word_ == other.word_; }

   private:
    void SkipEmptyWords() {
      while (bits_ == 0 && word_ != end_ && ++word_ != end_) {
        bits_ = *word_;
        first_ += kWordBits;
      }
    }

    const uint64_t* word_;
    const uint64_t* end_;
    uint64_t bits_ = 0;  // of `word_`, not visited yet
    int first_ = 0;      // the partition of its lowest bit
  };

  // The partitions below `count`.
  static PartitionSet All(size_t count);
  // Partition i is bit i % 8 of byte i / 8. Bits from `count` on are left out.
  static PartitionSet FromBytes(std::string_view bytes, size_t count);
  std::string ToBytes(size_t count) const;
  static constexpr size_t BytesFor(size_t count) { return (count + 7) / 8; }

  bool Has(PartitionId partition) const {
    const size_t word = partition.value() / kWordBits;
    return word < words_.size() && (words_[word] & BitOf(partition)) != 0;
  }
  bool empty() const { return begin() == end(); }
  size_t size() const;
  bool Includes(const PartitionSet& other) const;
  bool Intersects(const PartitionSet& other) const;
  bool operator==(const PartitionSet& other) const {
    return Includes(other) && other.Includes(*this);
  }
  // A change of the set ends a walk.
  Iterator begin() const { return {words_.data(), words_.data() + words_.size()}; }
  Iterator end() const { return {words_.data() + words_.size(), words_.data() + words_.size()}; }

  void Add(PartitionId partition);
  void Remove(PartitionId partition);
  void AddAll(const PartitionSet& other);
  void RemoveAll(const PartitionSet& other);
  // The intersection.
  PartitionSet operator&(const PartitionSet& other) const;

 private:
  static constexpr int kWordBits = 64;
  static uint64_t BitOf(PartitionId partition) {
    return uint64_t{1} << partition.value() % kWordBits;
  }
  uint64_t WordAt(size_t index) const { return index < words_.size() ? words_[index] : 0; }

  std::vector<uint64_t> words_;
};

}  // namespace torc
