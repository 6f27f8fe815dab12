#include "host/own_command.h"

#include <unistd.h>

#include <climits>
#include <cstdio>
#include <filesystem>
#include <system_error>

namespace torc {

OwnCommand::OwnCommand(int argc, char** argv) : words_(argv, argv + argc) {
  std::error_code unknown;
  folder_ = std::filesystem::current_path(unknown);
}

void OwnCommand::RunAgain() {
  std::vector<char*> argv;
  argv.reserve(words_.size() + 1);
  for (std::string& word : words_) argv.push_back(word.data());
  argv.push_back(nullptr);
  std::fflush(nullptr);
  close_range(STDERR_FILENO + 1, UINT_MAX, CLOSE_RANGE_CLOEXEC);
  // By its path, not by /proc/self/exe, which would become the process's name.
  std::error_code unknown;
  const std::string program = std::filesystem::read_symlink("/proc/self/exe", unknown);
  if (chdir(folder_.c_str()) == 0) execv(program.c_str(), argv.data());
}

}  // namespace torc
