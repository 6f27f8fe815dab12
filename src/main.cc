// torc-server: reads the command line and the configuration, then serves until it is told to stop.

#include <cstdio>
#include <string>
#include <vector>

#include "base/memory.h"
#include "config/config_file.h"
#include "host/own_command.h"
#include "server/file_tools.h"
#include "server/run_server.h"
#include "torc/version.h"

namespace {

constexpr const char* kHelp =
    "Usage: torc-server [/path/to/torc.conf] [options] [-]\n"
    "       torc-server -            read the configuration from standard input\n"
    "       torc-server --check-config [/path/to/torc.conf]   check it and exit\n"
    "       torc-server FILE --unsafe-recover   confirm CLUSTER RECOVER unseen: partitions "
    "without\n"
    "                                           a quorum go on from the best copy that is left\n"
    "       torc-server --check-log PATH [--records] [--until UNIX-SECONDS]   describe a log\n"
    "       torc-server --repair-log PATH [--until UNIX-SECONDS] [--yes]      cut what is torn\n"
    "       torc-server --encrypt|--decrypt PATH... --encryption-key-file FILE   convert data\n"
    "       torc-server --split-snapshot FILE BYTES   print it in pieces, for torc-admin\n"
    "       torc-server -v or --version\n"
    "       torc-server -h or --help\n"
    "\n"
    "Every directive of the configuration file may be given as an option, and then counts more:\n"
    "       torc-server /etc/torc.conf --port 7777 --loglevel verbose\n";

int PrintVersion() {
  std::printf("Torc server v=%s malloc=%s bits=64 (speaks Redis %s)\n", torc::kTorcVersion,
              torc::AllocatorName(), torc::kRedisVersion);
  return 0;
}

}  // namespace

int main(int argc, char** argv) {
  torc::OwnCommand command(argc, argv);
  const std::vector<std::string> arguments = command.arguments();
  if (const auto exit_code = torc::RunFileTool(arguments)) return *exit_code;
  const auto command_line = torc::ParseCommandLine(arguments);
  if (!command_line.ok()) {
    std::fprintf(stderr, "%s\n", command_line.status().message().c_str());
    return 1;
  }
  if (command_line->wants_version) return PrintVersion();
  if (command_line->wants_help) {
    std::fputs(kHelp, stdout);
    return 0;
  }
  return torc::RunServer(*command_line, &command);
}
