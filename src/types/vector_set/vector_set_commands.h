#pragma once

namespace torc {

class CommandRegistry;

void RegisterVectorWriteCommands(CommandRegistry& registry);
void RegisterVectorReadCommands(CommandRegistry& registry);
void RegisterVectorSearchCommands(CommandRegistry& registry);

inline void RegisterVectorSetCommands(CommandRegistry& registry) {
  RegisterVectorWriteCommands(registry);
  RegisterVectorReadCommands(registry);
  RegisterVectorSearchCommands(registry);
}

}  // namespace torc
