#pragma once

// PendingEvents: keyspace events for other nodes, kept until the unit that they tell of is committed.
// Each is a channel and a message, one behind the other.

#include <algorithm>
#include <cstdint>
#include <deque>
#include <iterator>
#include <map>
#include <string_view>
#include <utility>

#include "node/wire/txn_message.h"

namespace torc::cluster {

class PendingEvents {
 public:
  // --- Of the shard that executes: those of the unit under way
  void Add(std::string_view channel, std::string_view message) {
    new_.emplace_back(channel);
    new_.emplace_back(message);
  }
  bool has_new() const { return !new_.empty(); }
  Words TakeNew() { return std::exchange(new_, {}); }

  // --- Of the shard that has the partition
  bool empty() const { return held_.empty(); }
  void Hold(PartitionId partition, uint64_t unit, Words events) {
    held_[partition].emplace_back(unit, std::move(events));
  }
  Words TakeCommitted(PartitionId partition, uint64_t unit) {
    Words events;
    const auto found = held_.find(partition);
    if (found == held_.end()) return events;
    auto& units = found->second;
    for (; !units.empty() && units.front().first <= unit; units.pop_front()) {
      std::ranges::move(units.front().second, std::back_inserter(events));
    }
    if (units.empty()) held_.erase(found);
    return events;
  }
  // The term is over, and nobody here will know what became of them.
  void Drop(PartitionId partition) { held_.erase(partition); }

 private:
  Words new_;
  std::map<PartitionId, std::deque<std::pair<uint64_t, Words>>> held_;
};

}  // namespace torc::cluster
