#pragma once
// A write that is refused for lack of memory never reaches its keyspace, whose sample must still hear of it:
// a larger cache would have taken it (store/workload/README.md).

#include "command/services.h"
#include "command/spec/command_registry.h"

namespace torc {

void NoteRefusedWrite(const Services& services, DbIndex db, const Command& command, Argv argv);

}  // namespace torc
