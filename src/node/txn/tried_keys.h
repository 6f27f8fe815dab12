#pragma once

// TriedKeys: the keys of one partition as a transaction's first effects have left them. A trial starts
// from these instead of replaying those effects, so many rounds on one key take linear time.

#include <cstddef>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "node/txn/scratch.h"
#include "store/undo_copies.h"

namespace torc::cluster {

class TriedKeys {
 public:
  // `keyspace` frees the copies, and must outlive them.
  explicit TriedKeys(Keyspace* keyspace) : keyspace_(keyspace) {}
  ~TriedKeys() {
    for (const auto& [key, entry] : entries_) {
      if (entry != nullptr) keyspace_->graveyard().Discard(entry);
    }
  }
  TriedKeys(const TriedKeys&) = delete;
  TriedKeys& operator=(const TriedKeys&) = delete;

  // How many effects the keys have behind them.
  size_t effect_count() const { return effect_count_; }
  std::vector<Scratch::Key> Keys() const {
    std::vector<Scratch::Key> keys;
    keys.reserve(entries_.size());
    for (const auto& [key, entry] : entries_) keys.push_back(key);
    return keys;
  }

  // Hands over the key's entry, null if the key does not exist; nothing if the key is not among these.
  std::optional<Entry*> Take(const Scratch::Key& key) {
    const auto taken = entries_.extract(key);
    return taken.empty() ? std::nullopt : std::optional(taken.mapped());
  }
  // Adds the keys of the scratch shard, which has all that were taken.
  void Keep(Scratch& scratch, size_t effect_count) {
    const Keyspace& tried = scratch.keyspace();
    for (const Scratch::Key& key : scratch.keys()) {
      const Entry* const entry = tried.Peek(key.first, tried.Ref(key.second)).entry;
      entries_.emplace(key,
                       entry == nullptr ? nullptr : SharingCopy(tried, *entry, entry->expiry_ms()));
    }
    effect_count_ = effect_count;
  }

 private:
  Keyspace* keyspace_;
  std::map<Scratch::Key, Entry*> entries_;
  size_t effect_count_ = 0;
};

}  // namespace torc::cluster
