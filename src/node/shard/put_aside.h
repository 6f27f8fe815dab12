#pragma once

// While a ShardGroups::PutAside lives others run in the middle of a command, and what that has noted
// is put aside. Their replies do not wait for it: EndRun comes next for what its client ran before, or
// DropTouches.

#include <utility>
#include <vector>

#include "node/shard/shard_groups.h"

namespace torc::cluster {

class ShardGroups::PutAside {
 public:
  explicit PutAside(ShardGroups* groups);  // null: this is no cluster's node
  ~PutAside();
  PutAside(const PutAside&) = delete;
  PutAside& operator=(const PutAside&) = delete;

 private:
  ShardGroups* groups_;
  std::vector<std::pair<ShardState*, UndoLog>> images_;
  int slot_ = kNoSlot;
  WriteCopies write_copies_ = WriteCopies::kMost;
  PartitionId last_changed_;
  ShardAvailable::Awaited awaited_;
};

}  // namespace torc::cluster
