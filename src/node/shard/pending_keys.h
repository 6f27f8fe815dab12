#pragma once

// PendingKeys: the keys that a queue of numbered changes touches, known by their hashes. Adding,
// dropping and asking take constant time, however long the queue is.

#include <absl/container/flat_hash_map.h>

#include <cstddef>
#include <cstdint>
#include <vector>

namespace torc::cluster {

class PendingKeys {
 public:
  // In place of a hash: the change may touch any key.
  static constexpr uint64_t kEveryKey = 0;
  // A change of more keys is not worth listing, and counts as kEveryKey.
  static constexpr size_t kKeysOfChangeMax = 1024;

  bool empty() const { return queue_.empty(); }
  bool MayHave(uint64_t hash) const {
    return !empty() && (counts_.contains(hash) || counts_.contains(kEveryKey));
  }

  void Add(uint64_t hash, uint64_t number) {
    queue_.push_back({hash, number});
    ++counts_[hash];
  }
  // Drops the oldest changes, as long as their numbers are at most `number`, and shows their hashes.
  template <typename Visit>
  void DropUpTo(uint64_t number, const Visit& visit) {
    for (; first_ < queue_.size() && queue_[first_].number <= number; ++first_) {
      const auto count = counts_.find(queue_[first_].hash);
      if (--count->second == 0) counts_.erase(count);
      visit(queue_[first_].hash);
    }
    if (first_ < queue_.size() - first_) return;
    queue_.erase(queue_.begin(), queue_.begin() + static_cast<ptrdiff_t>(first_));
    first_ = 0;
    if (empty() && queue_.capacity() > kKeptCapacityMax) *this = {};
  }

 private:
  static constexpr size_t kKeptCapacityMax = 64;
  struct Change {
    uint64_t hash;
    uint64_t number;
  };

  std::vector<Change> queue_;  // those before first_ are dropped; they are fewer than the rest
  size_t first_ = 0;
  absl::flat_hash_map<uint64_t, uint32_t> counts_;  // of the changes that are not dropped, by hash
};

}  // namespace torc::cluster
