#pragma once

// LocalGroups: what a shard knows about who leads what: the groups of its own partitions, and the last
// cluster map for all others.

#include <atomic>
#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "command/cluster/cluster_interface.h"
#include "ds/partition_set.h"
#include "node/shard/group_tail.h"
#include "node/shard/paused_partitions.h"
#include "node/wire/unit_codec.h"

namespace torc::cluster {

// A partition's group, as its shard sees it.
struct LocalGroup {
  std::atomic<bool> leading = false;  // other shards read it
  bool served = true;                 // has a leader, according to the last cluster map
  bool listed = false;                // as unsettled
  Term term;
  UnitNumber proposed = 0;  // the last unit
  UnitNumber committed = 0;
  LogIndex committed_index;  // of that unit, if it is of this term; else 0
  GroupTail tail;
  UnitAssembly units;
  std::string handed_interests;  // from the last unit, if any (txn/key_interests.h)

  // The keys are no longer as the last unit left them.
  void ForgetHandedInterests() {
    if (!handed_interests.empty()) std::string().swap(handed_interests);
  }
};

class LocalGroups {
 public:
  explicit LocalGroups(size_t partition_count)
      : groups_(partition_count), led_terms_(partition_count), paused_(partition_count) {}

  // There is a group for each partition of the cluster. The shard uses only its own partitions'.
  size_t size() const { return groups_.size(); }
  LocalGroup& operator[](PartitionId partition) { return groups_[partition.value()]; }
  const LocalGroup& operator[](PartitionId partition) const { return groups_[partition.value()]; }
  auto begin() { return groups_.begin(); }
  auto end() { return groups_.end(); }
  PausedPartitions& paused() { return paused_; }
  const PausedPartitions& paused() const { return paused_; }

  // --- The partitions that the shard leads
  void NoteLead(PartitionId partition, Term term);
  void NoteLost(PartitionId partition);
  // `led` and TermOf repeat what the groups say, in a few cache lines, for work that concerns all of them.
  const PartitionSet& led() const { return led_; }
  Term TermOf(PartitionId led) const { return led_terms_[led.value()]; }
  // Thread-safe.
  size_t CountLed() const;
  // Counts changes in who leads what. Across one, two commands for a key may take different ways.
  uint64_t role_changes() const { return role_changes_; }
  void NoteRoleChange() { ++role_changes_; }

  // --- The partitions with units that are not committed
  void NoteProposed(PartitionId partition) {
    if (!std::exchange((*this)[partition].listed, true)) unsettled_.push_back(partition);
  }
  const std::vector<PartitionId>& Unsettled();

  // --- The cluster map
  const ClusterMap& map() const { return map_; }
  // How many maps with slots there have been. Thread-safe.
  uint64_t map_count() const { return map_count_; }
  // Calls `pause` for each partition that has just lost its leader, and resumes those that have one.
  void TakeMap(ClusterMap map, const std::function<void(PartitionId)>& pause);

 private:
  std::vector<LocalGroup> groups_;
  PartitionSet led_;
  std::vector<Term> led_terms_;  // by partition
  PausedPartitions paused_;
  std::vector<PartitionId> unsettled_;  // some may have been settled since
  uint64_t role_changes_ = 0;
  ClusterMap map_;
  std::atomic<uint64_t> map_count_ = 0;
};

}  // namespace torc::cluster
