#pragma once

// Commands about single slots, and CLUSTERSCAN, which walks from one to the next.

#include "command/context.h"
#include "command/spec/command_registry.h"

namespace torc {

void CountKeysInSlot(CommandContext& context, ArgCursor args);
void GetKeysInSlot(CommandContext& context, ArgCursor args);
void SlotStats(CommandContext& context, ArgCursor args);
void RegisterClusterScan(CommandRegistry& registry);

}  // namespace torc
