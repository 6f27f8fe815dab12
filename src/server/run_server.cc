#include "server/run_server.h"

#include <cstdio>
#include <cstdlib>

#include "base/sanitizers.h"
#include "server/server.h"

namespace torc {

int RunServer(const CommandLine& command_line, OwnCommand* command) {
  Server server;
  const Status configured = server.Configure(command_line);
  if (!configured.ok()) {
    std::fprintf(stderr, "%s\n", configured.message().c_str());
    return 1;
  }
  if (command_line.only_checks_config) {
    if (const Status startable = server.Check(); !startable.ok()) {
      std::fprintf(stderr, "%s\n", startable.message().c_str());
      return 1;
    }
    const std::vector<std::string> warnings = server.ClusterWarnings();
    for (const std::string& warning : warnings) std::printf("Warning: %s\n", warning.c_str());
    std::puts(warnings.empty() ? "The configuration is fine."
                               : "The server can start nevertheless.");
    return 0;
  }
  const int result = server.Run();
  // Standard input cannot be read again: then it is for a supervisor to restart the process.
  if (server.starts_anew() && !command_line.reads_standard_input) command->RunAgain();
#if !defined(TORC_ASAN) && !defined(TORC_TSAN)
  // All that outlives the process is closed by now. Memory goes back as a whole: to free 100
  // million keys one by one would take half a minute.
  std::fflush(nullptr);
  std::_Exit(result);
#endif
  return result;
}

}  // namespace torc
