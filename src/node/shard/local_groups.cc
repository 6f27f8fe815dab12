#include "node/shard/local_groups.h"

#include <algorithm>

#include "base/check.h"

namespace torc::cluster {

void LocalGroups::NoteLead(PartitionId partition, Term term) {
  LocalGroup& group = (*this)[partition];
  TORC_CHECK(!group.leading && group.tail.empty(), "a term begins with what is committed");
  group.leading = true;
  group.term = term;
  group.committed_index = LogIndex(0);
  group.committed = group.proposed;  // units left uncommitted in an earlier term were discarded
  group.units.Clear();
  led_.Add(partition);
  led_terms_[partition.value()] = term;
  ++role_changes_;
  paused_.Resume(partition);
}

void LocalGroups::NoteLost(PartitionId partition) {
  (*this)[partition].leading = false;
  led_.Remove(partition);
}

size_t LocalGroups::CountLed() const {
  return static_cast<size_t>(
      std::ranges::count_if(groups_, [](const LocalGroup& group) { return group.leading.load(); }));
}

const std::vector<PartitionId>& LocalGroups::Unsettled() {
  std::erase_if(unsettled_, [this](PartitionId partition) {
    LocalGroup& group = (*this)[partition];
    group.listed = group.leading && group.proposed > group.committed;
    return !group.listed;
  });
  return unsettled_;
}

// Other shards rely on this order: pause, count, resume (CallRouter::JudgeNotLed).
void LocalGroups::TakeMap(ClusterMap map, const std::function<void(PartitionId)>& pause) {
  map_ = std::move(map);
  for (size_t i = 0; i < groups_.size(); ++i) {
    const PartitionId partition(static_cast<uint16_t>(i));
    const bool is_served = groups_[i].leading || map_.PrimaryElsewhere(partition);
    const bool was_served = std::exchange(groups_[i].served, is_served);
    if (was_served && !is_served && !paused_.Has(partition)) pause(partition);
  }
  if (!map_.primaries.empty()) ++map_count_;
  ++role_changes_;
  paused_.ResumeIf(
      [this](PartitionId of) { return !(*this)[of].leading && map_.PrimaryElsewhere(of); });
}

}  // namespace torc::cluster
