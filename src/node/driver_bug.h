#pragma once

// Bugs that can be planted in the driver on purpose, to show that redis-tests/cluster/faults.py finds
// them; cluster/planted_bug.h has those of the protocol. They exist only in torc-server-planted, which
// takes one from the environment (TORC_DRIVER_BUG); otherwise IsPlanted is constant false and the
// compiler drops every branch. Not for headers: only this room is compiled for that server.

#include <cstdint>
#include <vector>

#include "cluster/raft/replica_storage.h"

namespace torc::cluster {

enum class DriverBug : uint8_t {
  kNone,
  kReplyBeforeCommit,  // a write is acknowledged before the group has agreed
  kReadNotHeld,        // a read's reply leaves at once, whatever it may have seen
  kUndoSkipped,        // a deposed primary keeps the changes that were given up
  kLogHeldBack,        // entries count as kept while they wait in the process to be written
  kReplayedTwice,      // a node that starts does twice what its log has
};

#ifdef TORC_PLANTED_DRIVER_BUGS
bool IsPlanted(DriverBug bug);
// What goes to the log now, in place of `writes`.
const std::vector<Write>& HeldBack(const std::vector<Write>& writes);
#else
constexpr bool IsPlanted(DriverBug /*bug*/) {
  return false;
}
inline const std::vector<Write>& HeldBack(const std::vector<Write>& writes) {
  return writes;
}
#endif

}  // namespace torc::cluster
