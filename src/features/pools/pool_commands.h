#pragma once
// POOL, INFO pools and INFO keysizes (conf/manual/POOLS.md, WORKLOAD.md).

#include "command/command_registry.h"
#include "command/services.h"

namespace torc {

// POOL FLUSH is not among them: it is a MatchDeletion (features/keys).
void RegisterPoolCommands(CommandRegistry& registry);
// The services must outlive the sections.
void RegisterPoolInfo(InfoSections& info, const Services* services);

}  // namespace torc
