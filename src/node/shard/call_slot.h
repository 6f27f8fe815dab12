#pragma once

// The slot that a call belongs to: that of its first key, if one leader may run it with all the others.

#include "base/ids.h"
#include "command/session/transaction.h"
#include "command/spec/arg_cursor.h"
#include "command/spec/command_registry.h"
#include "store/database.h"

namespace torc::cluster {

// Which keys may meet in a call: those of one of so many partitions. By default each slot stands
// alone, as in Redis Cluster.
struct SlotGrouping {
  int partition_count = kSlotCount;
};

// Sets `*slot` if it is kNoSlot and the call has keys. Returns false if a key may not meet those of
// `*slot`. `hint`: the call's first key, if known.
bool SlotOfCall(const Command& command, Argv argv, const KeyRef& hint, int* slot,
                SlotGrouping grouping = {});
// The same for all commands of a transaction.
bool SlotOfQueue(const Transaction& queue, int* slot, SlotGrouping grouping = {});
// The first of these, or for an EXEC the second.
bool SlotOfRequest(const Session& session, const Command& command, Argv argv, const KeyRef& hint,
                   int* slot, SlotGrouping grouping = {});

}  // namespace torc::cluster
