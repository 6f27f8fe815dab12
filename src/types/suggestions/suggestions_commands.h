#pragma once

namespace torc {

class CommandRegistry;

void RegisterSuggestionCommands(CommandRegistry& registry);

}  // namespace torc
