#pragma once

// The life of a server process, from its command line to its exit code.

#include "config/config_file.h"
#include "host/own_command.h"

namespace torc {

// Serves until it is told to stop, or only checks the configuration. May end the process itself.
int RunServer(const CommandLine& command_line, OwnCommand* command);

}  // namespace torc
