#pragma once

#include "command/spec/command_registry.h"

namespace torc {

void RegisterArrayWriteCommands(CommandRegistry& registry);
void RegisterArrayReadCommands(CommandRegistry& registry);
void RegisterArraySearchCommands(CommandRegistry& registry);

inline void RegisterArrayCommands(CommandRegistry& registry) {
  RegisterArrayWriteCommands(registry);
  RegisterArrayReadCommands(registry);
  RegisterArraySearchCommands(registry);
}

}  // namespace torc
