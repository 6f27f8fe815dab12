#pragma once

// The slot that a call belongs to.

#include "base/ids.h"
#include "command/session/transaction.h"
#include "command/spec/arg_cursor.h"
#include "command/spec/command_registry.h"
#include "store/database.h"

namespace torc::cluster {

// Sets `*slot` if it is kNoSlot and the call has keys. Returns false if the keys are in several
// slots, or not in `*slot`. `hint`: the call's first key, if known.
bool SlotOfCall(const Command& command, Argv argv, const KeyRef& hint, int* slot);
// The same for all commands of a transaction.
bool SlotOfQueue(const Transaction& queue, int* slot);

}  // namespace torc::cluster
