// ReadSample: some of the keys that clients have read in memory lately. A leader tells them to its
// followers, which see only writes, so that a failover finds them in memory.
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "store/database.h"

namespace torc {

class ReadSample {
 public:
  struct Key {
    DbIndex db;
    PartitionId partition;
    std::string text;
  };

  bool is_open() const { return calls_left_ > 0; }
  // Whether this call is one to look at.
  bool TakeCall() { return is_open() && calls_left_-- > 0; }
  void Note(DbIndex db, const KeyRef& key) {
    const auto mark = static_cast<uint32_t>(key.hash >> 32) + round_ / kQuietRounds;
    if (keys_.size() < kCalls && key.text.size() <= kKeyBytesMax &&
        std::exchange(marks_[key.hash % kMarks], mark) != mark)
      keys_.push_back({db, key.partition, std::string(key.text)});
  }
  // Ends a round, and begins the next.
  std::vector<Key> Take() {
    marks_.resize(kMarks);
    calls_left_ = kCalls;
    ++round_;
    return std::exchange(keys_, {});
  }

 private:
  static constexpr size_t kCalls = 512;  // the first of each round
  // A key that is read all the time is taken once in so many.
  static constexpr uint32_t kQuietRounds = 10;
  static constexpr size_t kKeyBytesMax = 1024;
  static constexpr size_t kMarks = 4096;

  size_t calls_left_ = 0;
  uint32_t round_ = 0;
  std::vector<uint32_t> marks_;
  std::vector<Key> keys_;
};

}  // namespace torc
