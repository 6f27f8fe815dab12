#pragma once

// HELP of a container command, made from its subcommands' specs.

#include "command/spec/arg_cursor.h"

namespace torc {

class CommandContext;
class CommandRegistry;

// Gives each container without one a HELP subcommand.
void AddHelpCommands(CommandRegistry& registry);
void HelpHandler(CommandContext& context, ArgCursor args);

}  // namespace torc
