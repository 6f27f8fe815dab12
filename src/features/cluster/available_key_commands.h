#pragma once

// What operators do with the available keys of a cluster: CLUSTER POLICY, REPAIR and SCANAVAILABLE.

#include "command/spec/command_registry.h"

namespace torc {

// Behind CLUSTER itself.
void RegisterAvailableKeyCommands(CommandRegistry& registry);

}  // namespace torc
