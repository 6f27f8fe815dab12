#pragma once

// ShardGroups::PutAside saves the state of a command that yields, and restores it on destruction.
// The replies of the commands that run meanwhile must not wait for that command. So the caller next
// calls either EndRun, for what the command's client ran before it, or DropTouches.

#include <utility>
#include <vector>

#include "node/groups/shard_groups.h"

namespace torc::cluster {

class ShardGroups::PutAside {
 public:
  explicit PutAside(ShardGroups* groups);  // null: not in cluster mode
  ~PutAside();
  PutAside(const PutAside&) = delete;
  PutAside& operator=(const PutAside&) = delete;

 private:
  ShardGroups* groups_;
  std::vector<std::pair<ShardState*, UndoLog>> images_;
  RunningCommand running_;
  std::vector<ShardAvailable::Awaited> awaited_;
};

}  // namespace torc::cluster
