#pragma once

// GETVERSIONS and SETVERSION as clients find them. They work on available keys only, for which a node
// has handlers of its own (node/available/available_call.h); here they are refused.

#include "command/spec/command_registry.h"

namespace torc {

void RegisterVersionCommands(CommandRegistry& registry);

}  // namespace torc
