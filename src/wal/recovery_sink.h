#pragma once

// What recovery tells about the partitions' data, and what it returns about the groups.

#include <cstdint>
#include <string_view>
#include <vector>

#include "cluster/raft/replica_storage.h"
#include "torc/status.h"

namespace torc::cluster {

// A group's durable state. Of a retired one only `self`, `term` and `vote` count.
struct GroupState {
  GroupId group;
  Recovered state;
};

// Takes in what the log says about the partitions' data, of each group in order; groups are mixed.
// An error ends the recovery.
class RecoverySink {
 public:
  virtual ~RecoverySink() = default;
  // The group's data is void: it starts empty here, is retired, or a received state follows.
  virtual Status OnClear(GroupId group) = 0;
  // The next bytes of a received state, cut as AppendState was given them. Only whole states come.
  virtual Status OnState(GroupId group, std::string_view bytes) = 0;
  // The state is complete; without any bytes before it, it is empty.
  virtual Status OnInstall(GroupId group, const Checkpoint& checkpoint) = 0;
  // A committed entry, of whatever kind, to be applied. Indexes have no gap behind the checkpoint
  // of the base, the last install or the last clear.
  virtual Status OnEntry(GroupId group, LogIndex index, const LogEntry& entry) = 0;
  // What AppendAvailable was given, in that run of the machine. False if it cannot be read.
  virtual bool OnAvailable(uint64_t /*boot*/, std::string_view /*records*/) { return true; }
  // After each batch of the log.
  virtual void OnProgress(uint64_t /*read_bytes*/, uint64_t /*total_bytes*/) {}
};

struct RecoveredLog {
  // Ascending by group. `entries` are only those behind `checkpoint`, up to which the sink has it.
  std::vector<GroupState> groups;
  // No group was ever here, or everything was forgotten: a node that had an identity needs a new
  // incarnation. (It is so again if the process ends before it writes anything.)
  bool is_new = false;
  Demise demise = Demise::kProcess;
  Durability durability = Durability::kOs;  // of the former run
  // False: the machine ended, not by a clean stop, and the former run's durability did not cover
  // that: acknowledged writes may be missing at the end.
  bool is_whole = true;
  bool was_closed = false;  // by a clean stop
  // Ascending: groups that began here behind the end of the log. They are among `groups`, as retired.
  std::vector<GroupId> lost_births;
  uint64_t end = 0;        // how far the log went: a position in it
  uint64_t cut_bytes = 0;  // of a torn end, behind that place
};

}  // namespace torc::cluster
