#pragma once
// POOL, INFO pools and INFO keysizes (conf/manual/POOLS.md, WORKLOAD.md).

#include "command/services.h"
#include "command/spec/command_registry.h"

namespace torc {

// POOL FLUSH is not among them: it is a MatchDeletion (features/keys).
void RegisterPoolCommands(CommandRegistry& registry);
// The services must outlive the sections.
void RegisterPoolInfo(InfoSections& info, const Services* services);

}  // namespace torc
