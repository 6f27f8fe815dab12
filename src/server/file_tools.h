#pragma once

// What torc-server does with files instead of serving: --check-log, --repair-log, --encrypt,
// --decrypt and --split-snapshot.

#include <optional>
#include <string>
#include <vector>

namespace torc {

// `arguments` without the program's name. Returns the exit code; nothing if they ask for no tool.
std::optional<int> RunFileTool(std::vector<std::string> arguments);

}  // namespace torc
