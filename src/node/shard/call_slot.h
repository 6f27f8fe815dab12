#pragma once

// The slot that a call belongs to.

#include "base/ids.h"
#include "command/arg_cursor.h"
#include "command/command_registry.h"
#include "store/database.h"

namespace torc::cluster {

// Sets `*slot` if it is kNoSlot and the call has keys; false if these are in several slots, or in
// another. `hint`: its first key, if that is known.
bool SlotOfCall(const Command& command, Argv argv, const KeyRef& hint, int* slot);

}  // namespace torc::cluster
