#pragma once

namespace torc {

class CommandRegistry;

void RegisterJsonReadCommands(CommandRegistry& registry);
void RegisterJsonSetCommands(CommandRegistry& registry);
void RegisterJsonEditCommands(CommandRegistry& registry);

inline void RegisterJsonCommands(CommandRegistry& registry) {
  RegisterJsonReadCommands(registry);
  RegisterJsonSetCommands(registry);
  RegisterJsonEditCommands(registry);
}

}  // namespace torc
