#pragma once

// LockedKeys: keys that nobody may change for a while, because a command that uses them yields in its
// middle. They are known by their hashes alone, in all databases: to lock a key by mistake costs
// who would change it a short wait, and that is all.

#include <algorithm>
#include <cstdint>
#include <unordered_map>
#include <utility>
#include <vector>

#include "base/hash.h"
#include "store/entry.h"

namespace torc {

class LockedKeys {
 public:
  // In any order, also several times.
  explicit LockedKeys(std::vector<uint64_t> hashes) : hashes_(std::move(hashes)) {
    std::sort(hashes_.begin(), hashes_.end());
  }
  // All keys there are.
  void LockEverything() { everything_ = true; }

  bool Has(uint64_t hash) const {
    return everything_ || std::binary_search(hashes_.begin(), hashes_.end(), hash);
  }

 private:
  std::vector<uint64_t> hashes_;  // sorted
  bool everything_ = false;
};

// The LockedKeys of one keyspace (command/yield/yielder.h). Until Unlock they neither expire nor are evicted.
// Who runs meanwhile asks IsLocked, changes none of them and moves nothing of their values.
class KeyLocks {
 public:
  // The keyspace's seed, which must outlive this.
  explicit KeyLocks(const uint64_t* hash_seed) : hash_seed_(hash_seed) {}

  void Lock(const LockedKeys* keys) {
    locks_.push_back(keys);
    keys_are_locked_ = true;
  }
  void Unlock(const LockedKeys* keys) {
    std::erase(locks_, keys);
    keys_are_locked_ = borrowed_locks_ || !locks_.empty();
  }
  // A pinned key neither expires nor is evicted either. Who may change it is not the keyspace's
  // affair: a transaction of a cluster has it (node/shard/lock_table.h). Pins are counted.
  void Pin(uint64_t hash) { ++pins_[hash]; }
  void Unpin(uint64_t hash) {
    if (--pins_.at(hash) == 0) pins_.erase(hash);
  }
  bool locks_keys() const { return !locks_.empty(); }
  // Whether this shard, or one that its thread has borrowed, locks keys.
  bool keys_are_locked() const { return keys_are_locked_; }
  // Whether a command may have to wait for its keys: for that reason, or because they are on disk.
  bool keys_may_delay() const { return keys_are_locked_ || has_tier_; }
  void NoteTier() { has_tier_ = true; }
  void NoteBorrowedLocks(bool any) {
    borrowed_locks_ = any;
    keys_are_locked_ = any || !locks_.empty();
  }
  bool IsLocked(uint64_t hash) const {
    if (locks_.empty() && pins_.empty()) [[likely]]
      return false;
    return pins_.contains(hash) ||
           std::any_of(locks_.begin(), locks_.end(),
                       [hash](const LockedKeys* keys) { return keys->Has(hash); });
  }
  bool IsLocked(const Entry& entry) const {
    return (!locks_.empty() || !pins_.empty()) && IsLocked(HashBytes(entry.key(), *hash_seed_));
  }

 private:
  const uint64_t* hash_seed_;
  std::vector<const LockedKeys*> locks_;
  std::unordered_map<uint64_t, uint32_t> pins_;
  // Side by side, so that one instruction tests both.
  bool keys_are_locked_ = false;
  bool has_tier_ = false;
  bool borrowed_locks_ = false;
};

}  // namespace torc
